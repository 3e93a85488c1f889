package io.holdfast.node.cli.monitoring;

import io.holdfast.node.api.Counts;
import io.holdfast.node.api.LinkView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.VaultText;
import io.holdfast.node.api.WarmCopyView;
import io.holdfast.node.cli.cluster.NodeCommand;
import io.holdfast.node.cli.dr.AckPolicyCommand;
import io.holdfast.node.cli.dr.AutoFailoverCommand;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.Verbose;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.PoolFinding;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/** Shows the cluster's health. */
@Command(
        name = "status",
        description = {
            "Show cluster health: problems first, then sites, replication, nodes and clients.",
            "Exit code 5 when anything needs attention, 0 when nothing does."
        },
        footer = {"", "Example: holdfast status"})
public final class StatusCommand extends ApiCommand {
    private static final int MAX_WARM_COPIES = 50;

    /** Limited because problems of one kind are repetitive. */
    private static final int MAX_PROBLEMS_PER_KIND = 10;

    /** Above this number, clients are only counted, so that the problems do not scroll away. */
    private static final int MAX_CLIENTS_LISTED = 50;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        StatusView status = cluster.status();
        output.result(status, format(status).stripTrailing() + formatWarmCopies(status));
        return status.needs().isEmpty() && hearsActiveSite(status) ? ExitCode.DONE : ExitCode.NEEDS_ATTENTION;
    }

    /** Of many copies, lists those that lack the newest backup. */
    private static String formatWarmCopies(StatusView status) {
        List<WarmCopyView> copies = Objects.requireNonNullElse(status.warm(), List.of());
        List<WarmCopyView> listed = copies.stream()
                .filter(copy -> copies.size() <= MAX_WARM_COPIES || copy.state() != WarmCopyView.State.CURRENT)
                .limit(MAX_WARM_COPIES)
                .toList();
        CliFormat.Table table = new CliFormat.Table("WARM STAND-IN", "SOURCE", "DATA OF", "STATE");
        listed.forEach(
                copy -> table.row(copy.clientName(), copy.source(), CliFormat.time(copy.holds()), copy.summary()));
        long current = copies.stream()
                .filter(copy -> copy.state() == WarmCopyView.State.CURRENT)
                .count();
        return (listed.isEmpty() ? "" : "\n\n" + table.toString().stripTrailing())
                + (listed.size() == copies.size()
                        ? ""
                        : "\n%d of %d warm copies have the newest backup; --json lists each."
                                .formatted(current, copies.size()));
    }

    /** Returns a line like {@code Link to dr, limited to 2.0 MB/s in office hours: caught up}. */
    static String formatLink(LinkView link) {
        String limit = link.limit() == null
                ? ""
                : ", limited to "
                        + CliFormat.bytes(link.limit())
                        + "/s"
                        + (link.officeHours() ? " in office hours" : "");
        String backlog =
                link.backlogBytes() == null ? "" : "up to " + CliFormat.bytes(link.backlogBytes()) + " to send; ";
        String state = link.unknown() != null
                ? backlog + "time to catch up unknown: " + link.unknown()
                : link.caughtUpAt() == null
                        ? "caught up"
                        : "%swill have caught up at about %s".formatted(backlog, CliFormat.time(link.caughtUpAt()));
        return "Link to " + link.to() + limit + ": " + state + "\n";
    }

    /** For ten seconds, a silent site is not listed as a problem, but what only it knows is unknown. */
    private static boolean hearsActiveSite(StatusView status) {
        return status.members().stream()
                .anyMatch(member -> member.reachable() && member.site().equals(status.activeSite()));
    }

    /** Returns one line per problem, up to {@link #MAX_PROBLEMS_PER_KIND} of each kind. */
    private static String formatProblems(StatusView status) {
        if (status.needs().isEmpty()) {
            return hearsActiveSite(status)
                    ? "Nothing needs attention.\n"
                    : "Site %s, which is active, did not answer just now: try again in ten seconds.\n"
                            .formatted(status.activeSite());
        }
        StringBuilder text = new StringBuilder();
        // Do not report an unreachable agent again if a failed backup already does.
        Set<String> down = status.needs().stream()
                .filter(n -> EndReason.AGENT_UNREACHABLE.word().equals(n.reason()))
                .map(StatusView.Need::subject)
                .collect(Collectors.toSet());
        Map<String, List<StatusView.Need>> kinds = new LinkedHashMap<>();
        status.needs().stream()
                .filter(n -> !(n.kind().equals("agent-silent") && down.contains(n.subject())))
                .forEach(n ->
                        kinds.computeIfAbsent(n.kind(), _ -> new ArrayList<>()).add(n));
        kinds.forEach((kind, needs) -> {
            needs.stream()
                    .limit(MAX_PROBLEMS_PER_KIND)
                    .forEach(n -> text.append("! ")
                            .append(n.line().replace('\n', ' '))
                            .append('\n'));
            if (needs.size() > MAX_PROBLEMS_PER_KIND) {
                text.append(String.format(
                        Locale.ROOT,
                        "! And %s more of this kind (%s). Next: holdfast status --json%n",
                        CliFormat.count(needs.size() - MAX_PROBLEMS_PER_KIND),
                        kind));
            }
        });
        return text.toString();
    }

    private static boolean hasProblem(StatusView status, String kind) {
        return status.needs().stream().anyMatch(n -> n.kind().equals(kind));
    }

    static String format(StatusView status) {
        StringBuilder text = new StringBuilder(formatProblems(status)).append('\n');
        text.append(String.format(
                Locale.ROOT,
                "Cluster %s%s, mode %s: site %s %s%s%n",
                status.name(),
                Verbose.ifOn(" (" + status.profile() + ")"),
                status.mode(),
                status.activeSite(),
                hasProblem(status, "waits")
                        ? "waits to be active"
                        : hasProblem(status, "active-silent") ? "was last active" : "is active",
                Verbose.ifOn(" in epoch " + status.epoch())));
        if (status.replication().equals("NONE") && !Verbose.isOn()) {
            text.append("Replication NONE: there is no second site\n");
        } else {
            text.append(String.format(
                    Locale.ROOT,
                    "Replication %s%s; RPO at risk %s; %s open, %s not at the other site%n",
                    status.replication(),
                    hasProblem(status, "active-silent")
                            ? " when site " + status.activeSite() + " was last heard"
                            : status.replicationSince() == null
                                    ? ""
                                    : " since " + CliFormat.time(status.replicationSince()),
                    CliFormat.seconds(status.rpoSeconds()),
                    Counts.of(status.openJobs(), "job"),
                    Counts.of(status.unprotectedPieces(), "backup")));
            text.append(AckPolicyCommand.formatAckPolicy(status));
            if (status.link() != null
                    && status.members().stream()
                            .anyMatch(m -> m.reachable()
                                    && m.site().equals(status.link().to()))) {
                text.append(formatLink(status.link()));
            }
        }
        if (status.vaults() != null && !status.vaults().isEmpty()) {
            text.append("Copies: " + VaultText.copies(status, Instant.now()) + "\n");
        }
        if (status.waiting() != null) {
            status.waiting().forEach(some -> text.append(some.line()).append('\n'));
        }
        if (Verbose.isOn()) {
            text.append(String.format(
                    Locale.ROOT,
                    "Asked %s (%s, %s); lineage %s, leader %s, log %d applied, %d protected%n",
                    status.node(),
                    status.site(),
                    status.role(),
                    status.lineage(),
                    Objects.requireNonNullElse(status.leader(), "unknown"),
                    status.appliedIndex(),
                    status.protectedIndex()));
        }
        if (status.autoFailover() != null) {
            text.append("Automatic failover " + AutoFailoverCommand.describeSetting(status) + "\n");
        }
        for (String note : status.notes()) {
            text.append(note).append('\n');
        }
        text.append('\n').append(NodeCommand.toTable(status.members()));
        CliFormat.Table stores =
                new CliFormat.Table("STORAGE", "SITE", "STATE", ">USED", ">CHUNKS", ">FREE", ">STREAMS");
        for (StatusView.Store store : status.stores()) {
            stores.row(
                    store.endpoint(),
                    store.site(),
                    !store.reachable() ? "no answer" : isDamaged(status, store) ? "DAMAGED" : "ok",
                    CliFormat.bytes(store.packBytes()),
                    CliFormat.count(store.chunks()),
                    CliFormat.bytes(store.freeBytes()),
                    CliFormat.count(store.streams()));
        }
        if (!stores.isEmpty()) {
            text.append('\n').append(stores);
        }
        for (StatusView.Store store : status.stores()) {
            StatusView.Bucket bucket = store.bucket();
            if (bucket != null) {
                text.append("%s keeps its packs in %s\n".formatted(store.endpoint(), bucket.words()));
            }
        }
        CliFormat.Table catalogs = new CliFormat.Table("CATALOG", "SITE", "ENDPOINT", "STATE", ">BACKUPS");
        for (StatusView.CatalogState c : status.catalogs()) {
            catalogs.row(
                    c.name(), c.site(), c.endpoint(), c.reachable() ? "ok" : "no answer", CliFormat.count(c.pieces()));
        }
        if (!catalogs.isEmpty()) {
            text.append('\n').append(catalogs);
        }
        if (status.clients().size() > MAX_CLIENTS_LISTED) {
            return text.append('\n').append(summarizeClients(status.clients())).toString();
        }
        CliFormat.Table clients = new CliFormat.Table("CLIENT", "CATEGORY", "STATE", "ADDRESS", "");
        for (StatusView.ClientState c : status.clients()) {
            clients.row(
                    c.name(),
                    c.category(),
                    c.state(),
                    Objects.requireNonNullElse(c.address(), "-"),
                    Objects.requireNonNullElse(c.reason(), ""));
        }
        if (!clients.isEmpty()) {
            text.append('\n').append(clients);
        }
        return text.toString();
    }

    /** Returns a line like {@code 10,000 clients: 9,990 ACTIVE, 10 RETIRED}. */
    private static String summarizeClients(List<StatusView.ClientState> clients) {
        Map<String, Long> states = new TreeMap<>();
        clients.forEach(client -> states.merge(client.state(), 1L, Long::sum));
        return states.entrySet().stream()
                .map(state -> CliFormat.count(state.getValue()) + " " + state.getKey())
                .collect(Collectors.joining(
                        ", ", CliFormat.count(clients.size()) + " clients: ", ". See: holdfast client list\n"));
    }

    private static boolean isDamaged(StatusView status, StatusView.Store store) {
        String host = Endpoint.parse(store.endpoint()).host();
        Set<String> nodes = status.members().stream()
                .filter(member -> Endpoint.parse(member.address()).host().equals(host))
                .map(StatusView.Member::node)
                .collect(Collectors.toSet());
        return status.needs().stream()
                .filter(need -> need.subject().equals("store of site " + store.site()))
                .anyMatch(need -> isDamageOf(nodes, need.what()));
    }

    /**
     * Whether a finding about a site's store means damage on these nodes. It may concern another pool member, or mere
     * unreachability.
     */
    static boolean isDamageOf(Set<String> nodes, String finding) {
        return PoolFinding.parse(finding)
                .map(member -> nodes.contains(member.node()) && !member.silent())
                .orElse(true);
    }
}
