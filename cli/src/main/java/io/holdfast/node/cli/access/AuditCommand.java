package io.holdfast.node.cli.access;

import io.holdfast.node.api.AuditApi;
import io.holdfast.node.api.AuditApi.AuditFilter;
import io.holdfast.node.api.AuditApi.AuditPage;
import io.holdfast.node.api.AuditApi.AuditProof;
import io.holdfast.node.api.AuditView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.TimeOptions;
import io.holdfast.standard.AuditEntry;
import io.holdfast.standard.Micros;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Commands to read, verify and export the audit log. */
@Command(
        name = "audit",
        description = "The audit log: who did what, from where, with what result.",
        subcommands = {AuditCommand.Listing.class, AuditCommand.Verify.class, AuditCommand.Export.class},
        footer = {"", "Example: holdfast audit list --since 2d"})
public final class AuditCommand {

    @Command(
            name = "list",
            description = "List the newest entries, including those still queued on the node.",
            footer = {"", "Example: holdfast audit list --who ada --result refused --since 7d"})
    static final class Listing extends ApiCommand {
        private static final int MAX_LIMIT = 20_000;

        @Option(names = "--who", paramLabel = "NAME", description = "Only this user's entries.")
        private @Nullable String user;

        @Option(
                names = "--text",
                paramLabel = "TEXT",
                description = "Only with this text: a client, an action, an address.")
        private @Nullable String text;

        @Option(
                names = "--result",
                paramLabel = "RESULT",
                description = "Only done, waits, refused, failed or unknown.")
        private @Nullable String result;

        @Option(
                names = "--since",
                paramLabel = "TIME",
                description = "Only since this time: yesterday, 2026-12-19, '2026-12-19 14:30', 3h, 2d.")
        private @Nullable String since;

        @Option(names = "--before", paramLabel = "NUMBER", description = "Only entries before this one.")
        private @Nullable Long beforeEntry;

        @Option(names = "--limit", paramLabel = "N", description = "Maximum number of entries. Default: 50.")
        private int limit = 50;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            if (limit < 1 || limit > MAX_LIMIT) {
                throw CliException.usage(
                        "--limit " + limit + " is not 1 to " + MAX_LIMIT + ".",
                        "For all entries: holdfast audit export");
            }
            AuditPage page = cluster.read(api -> fetchEntries(api, output));
            CliFormat.Table table = new CliFormat.Table("NUMBER", "TIME", "WHO", "FROM", "RESULT", "WHAT");
            List<AuditView> all = Stream.concat(page.noted().stream(), page.entries().stream())
                    .toList();
            for (AuditView e : all) {
                table.row(
                        e.number() == 0 ? "-" : Long.toString(e.number()),
                        CliFormat.time(e.time()),
                        e.who(),
                        e.where(),
                        e.result(),
                        (e.action() + " " + e.subject()).strip()
                                + (e.remarks().isEmpty() ? "" : " (" + e.remarks() + ")"));
            }
            output.result(
                    page,
                    all.isEmpty()
                            ? "No entry matches; the log has " + CliFormat.count(page.size()) + "."
                            : table.toString());
            if (!page.noted().isEmpty()) {
                output.note("Entries without a number are still queued on node " + page.node() + ".");
            }
            if (page.next() != null) {
                output.note("For older ones: --before " + page.next());
            }
            page.problems().forEach(output::note);
            return page.problems().isEmpty() ? ExitCode.DONE : ExitCode.INCOMPLETE;
        }

        private AuditPage fetchEntries(AuditApi api, CommandOutput output) {
            Long from = since == null
                    ? null
                    : Micros.of(TimeOptions.parseStart(since, Instant.now(), ZoneId.systemDefault()));
            AuditPage first = api.audit(new AuditFilter(user, text, result, from, beforeEntry, limit));
            List<AuditView> entries = new ArrayList<>(first.entries());
            Set<String> problems = new LinkedHashSet<>(first.problems());
            Long next = first.next();
            try (CommandOutput.Progress progress = output.progress()) {
                while (next != null && entries.size() < limit) {
                    progress.show("%s found, %s entries to go".formatted(entries.size(), CliFormat.count(next - 1)));
                    var older = new AuditFilter(user, text, result, from, next, limit - entries.size());
                    AuditPage more = api.audit(older);
                    entries.addAll(more.entries());
                    problems.addAll(more.problems());
                    next = more.next();
                }
            }
            return new AuditPage(
                    first.node(),
                    first.size(),
                    first.head(),
                    entries,
                    next,
                    first.waiting(),
                    first.noted(),
                    List.copyOf(problems));
        }
    }

    @Command(
            name = "verify",
            description = {
                "Verify that no entry was changed, added or removed, in every node's copy or in an export.",
                "Keep the head that it prints where the cluster's administrators cannot write. Exit code 1: something is wrong; 6: a node did not answer."
            },
            footer = {"", "Example: holdfast audit verify", "         holdfast audit verify --file audit.jsonl"})
    static final class Verify extends ApiCommand {
        @Option(
                names = "--file",
                paramLabel = "FILE",
                description = "Check this export against the cluster's log instead.")
        private @Nullable Path file;

        @Option(
                names = "--head",
                paramLabel = "NUMBER:HASH",
                description =
                        "A head that was printed earlier: the log must still have it. With --file, the export must end with it, and no node is asked.")
        private @Nullable String expectedHead;

        /** The JSON output. */
        record Verdict(boolean whole, String head, List<AuditProof> nodes, List<String> problems) {}

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            if (expectedHead != null && !expectedHead.matches("[1-9][0-9]{0,15}:[0-9a-f]{64}")) {
                throw CliException.usage(
                        "'" + expectedHead + "' is not a valid head.",
                        "Expected NUMBER:HASH, as holdfast audit verify prints it.");
            }
            return file == null ? verifyNodeCopies(cluster, output) : verifyExport(file, cluster, output);
        }

        private int verifyNodeCopies(ClusterClient cluster, CommandOutput output) {
            List<AuditProof> proofs;
            try (CommandOutput.Progress progress = output.progress()) {
                progress.show("Verifying each node's copy ...");
                proofs = cluster.read(AuditApi::verifyAudit);
            }
            Optional<String> rewritten = Optional.ofNullable(expectedHead).flatMap(h -> findHeadMismatch(cluster, h));
            List<String> problems = Stream.concat(
                            rewritten.stream(), proofs.stream().flatMap(p -> p.problems().stream()))
                    .distinct()
                    .toList();
            CliFormat.Table table = new CliFormat.Table("NODE", "ENTRIES", "COPY");
            proofs.forEach(p -> table.row(
                    p.node(),
                    p.answered() ? CliFormat.count(p.size()) : "",
                    !p.answered() ? "unknown" : p.problems().isEmpty() ? "whole" : "DAMAGED"));
            boolean damaged =
                    proofs.stream().anyMatch(p -> p.answered() && !p.problems().isEmpty());
            String newest = proofs.getFirst().size() + ":" + proofs.getFirst().head();
            String findings = problems.isEmpty() ? "The audit log is intact." : String.join("\n", problems);
            String repairHint = damaged
                    ? "\nNodes repair their files from each other, and keep the damaged ones in data/audit/aside. Repeat this in a minute."
                    : "";
            output.result(
                    new Verdict(problems.isEmpty(), newest, proofs, problems),
                    "%s\n%s%s\nHead: %s".formatted(table, findings, repairHint, newest));
            return damaged || rewritten.isPresent()
                    ? ExitCode.FAILED
                    : problems.isEmpty() ? ExitCode.DONE : ExitCode.INCOMPLETE;
        }

        private int verifyExport(Path path, ClusterClient cluster, CommandOutput output) throws IOException {
            AuditChainCheckResult found;
            try (Reader in = new BufferedReader(
                            new InputStreamReader(Files.newInputStream(path), StandardCharsets.UTF_8));
                    CommandOutput.Progress progress = output.progress()) {
                found = AuditChainCheckResult.read(in, number -> progress.show("Entry " + CliFormat.count(number)));
            }
            Optional<String> flaw = found.flaw().or(() -> checkEnd(cluster, found.head()));
            output.result(
                    new Verdict(
                            flaw.isEmpty(),
                            found.head(),
                            List.of(),
                            flaw.stream().toList()),
                    flaw.map(why -> "The export is NOT INTACT: " + why)
                            .orElse("The export has entries %s to %s, all unchanged.\nHead: %s"
                                    .formatted(found.first(), found.last(), found.head())));
            return flaw.isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
        }

        private Optional<String> checkEnd(ClusterClient cluster, String head) {
            if (expectedHead == null) {
                return findHeadMismatch(cluster, head);
            }
            return expectedHead.equals(head)
                    ? Optional.empty()
                    : Optional.of("it ends with " + head + ", and not with " + expectedHead);
        }

        private static Optional<String> findHeadMismatch(ClusterClient cluster, String head) {
            String[] parts = head.split(":", 2);
            long number = Long.parseLong(parts[0]);
            boolean has = cluster.read(api ->
                    number <= api.audit(AuditFilter.newest(1)).size()
                            && AuditEntry.hashOf(api.auditPart(AuditEntry.partOf(number))
                                            .get((int) ((number - 1) % AuditEntry.PART)))
                                    .equals(parts[1]));
            return has
                    ? Optional.empty()
                    : Optional.of(
                            "The cluster's log has no entry %s. One of the two was rewritten, or a failover left that entry behind"
                                    .formatted(head));
        }
    }

    /** Prints the entries exactly as they were hashed. */
    @Command(
            name = "export",
            description =
                    "Print the log, oldest first, as a line of JSON for each entry, with the hashes that prove it.",
            footer = {
                "",
                "Example: holdfast audit export > audit.jsonl",
                "         holdfast audit export --from 1201 >> audit.jsonl"
            })
    static final class Export extends ApiCommand {
        @Option(names = "--from", paramLabel = "NUMBER", description = "The first entry. Default: 1.")
        private long firstEntry = 1;

        @Option(names = "--to", paramLabel = "NUMBER", description = "The last entry. Default: the newest.")
        private @Nullable Long lastEntry;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            if (firstEntry < 1) {
                throw CliException.usage("There is no entry " + firstEntry + ".", "Entries count from 1.");
            }
            // Read everything from one node, since two nodes may have different chains.
            Map.Entry<AuditApi, AuditPage> node = cluster.read(api -> Map.entry(api, api.audit(AuditFilter.newest(1))));
            long last = Math.min(node.getValue().size(), lastEntry == null ? Long.MAX_VALUE : lastEntry);
            PrintWriter out = spec.commandLine().getOut();
            List<String> part = List.of();
            String line = "";
            out.print(output.isJson() ? "[\n" : "");
            try (CommandOutput.Progress progress = output.progress()) {
                for (long number = firstEntry; number <= last; number++) {
                    int place = (int) ((number - 1) % AuditEntry.PART);
                    if (place == 0 || number == firstEntry) {
                        requireWritten(out);
                        progress.show("Entry %s of %s".formatted(CliFormat.count(number), CliFormat.count(last)));
                        part = node.getKey().auditPart(AuditEntry.partOf(number));
                    }
                    line = part.get(place);
                    out.print(line + (output.isJson() && number < last ? ",\n" : "\n"));
                }
            }
            out.print(output.isJson() ? "]\n" : "");
            requireWritten(out);
            output.note(
                    firstEntry > last
                            ? "No entry is in that range."
                            : "Entries %s to %s. Head: %s:%s"
                                    .formatted(firstEntry, last, last, AuditEntry.hashOf(line)));
            if (node.getValue().waiting() > 0) {
                output.note("Not included: %s queued on node %s; see: holdfast audit list"
                        .formatted(node.getValue().waiting(), node.getValue().node()));
            }
            return ExitCode.DONE;
        }

        private static void requireWritten(PrintWriter out) {
            if (out.checkError()) {
                throw CliException.failed(
                        "The export is not complete: it could not be written.",
                        "Free up space, or export less with --from and --to.");
            }
        }
    }
}
