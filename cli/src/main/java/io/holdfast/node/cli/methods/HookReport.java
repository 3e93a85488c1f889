package io.holdfast.node.cli.methods;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.holdfast.agent.packages.HookStatement;
import io.holdfast.common.Retry;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.MethodApi.HookCheck;
import io.holdfast.node.api.MethodApi.HookMachine;
import io.holdfast.node.api.Moment;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Compares a hook's statement with what the nodes have seen on the clients' machines. */
record HookReport(Map<Key, HookMachine> machines, Set<Site> answeringSites) {
    /** Covers an agent that lets a node's query time out. */
    private static final Duration WAIT_LIMIT = Duration.ofSeconds(45);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    record Key(UUID client, boolean standIn) {}

    enum State {
        INSTALLED,
        REMOVED,
        /** The cluster keeps trying. */
        WAITING,
        FAILED
    }

    /**
     * A hook on one machine, as commands print it with {@code --json}.
     *
     * @param signed the SHA-256 of the file that it is to have
     * @param has that of the file that it had at its last answer
     * @param newsDue whether a node is about to ask it
     */
    record Row(
            String hook,
            String client,
            String machine,
            State state,
            @Nullable String signed,
            @Nullable String has,
            @Nullable String problem,
            @Nullable Moment asked,
            @JsonIgnore boolean newsDue) {}

    static List<ClusterClient.NodeHealth> answeringNodes(MethodStatementClient repository) {
        return repository.packageNodes().stream()
                .filter(ClusterClient.NodeHealth::hasAnswered)
                .toList();
    }

    static HookReport of(List<ClusterClient.NodeHealth> nodes) {
        HookReport report = new HookReport(new HashMap<>(), EnumSet.noneOf(Site.class));
        for (ClusterClient.NodeHealth node : nodes) {
            try {
                for (HookMachine machine : node.api().hooks()) {
                    report.machines.merge(
                            new Key(machine.client(), machine.standIn()),
                            machine,
                            (one, other) -> one.at().micros() > other.at().micros() ? one : other);
                }
                report.answeringSites.add(node.node().site());
            } catch (ApiException e) {
                if (e.isForbidden()) {
                    throw e;
                }
            }
        }
        return report;
    }

    /** Waits until the nodes have asked these clients' machines about the statement, and returns the results. */
    static List<Row> await(MethodStatementClient repository, HookStatement hook, Map<UUID, ClientResource> clients) {
        List<ClusterClient.NodeHealth> nodes = answeringNodes(repository);
        long began = System.nanoTime();
        while (true) {
            List<Row> rows = of(nodes).rows(hook, clients);
            if (rows.stream().noneMatch(Row::newsDue)
                    || System.nanoTime() - began > WAIT_LIMIT.toNanos()
                    || !Retry.trySleep(POLL_INTERVAL)) {
                return rows;
            }
        }
    }

    /** Returns a row for each client's own machine, and one for its stand-in. */
    List<Row> rows(HookStatement hook, Map<UUID, ClientResource> clients) {
        List<Row> rows = new ArrayList<>();
        clients.forEach((id, client) -> {
            rows.add(row(hook, client.name(), new Key(id, false)));
            if (client.drAddress().isPresent()) {
                rows.add(row(hook, client.name(), new Key(id, true)));
            }
        });
        return rows;
    }

    private Row row(HookStatement hook, String client, Key key) {
        Optional<HookStatement.Assignment> wanted = hook.assignment(key.client().toString());
        String signed = wanted.map(own -> own.file().sha256()).orElse(null);
        String side = key.standIn() ? "stand-in" : "own";
        HookMachine machine = machines.get(key);
        if (machine == null) {
            Site site = key.standIn() ? Site.DR : Site.LOCAL;
            boolean answers = answeringSites.contains(site);
            String why = answers ? "Not asked yet" : "No node of site " + site.word() + " answers";
            return new Row(hook.name(), client, side, State.WAITING, signed, null, why, null, answers);
        }
        HookCheck check = machine.hooks().stream()
                .filter(one -> one.hook().equals(hook.name()))
                .findFirst()
                .orElse(new HookCheck(hook.name(), null, null));
        boolean isStale = !wanted.map(HookStatement.Assignment::millis)
                .equals(Optional.ofNullable(machine.assigned().get(hook.name())));
        String waitsFor = isStale ? "Not asked yet" : machine.silence();
        String problem = waitsFor != null ? waitsFor : check.problem();
        State state;
        if (waitsFor != null) {
            state = State.WAITING;
        } else if (problem != null || !Objects.equals(signed, check.sha256())) {
            state = State.FAILED;
        } else {
            state = signed == null ? State.REMOVED : State.INSTALLED;
        }
        return new Row(hook.name(), client, side, state, signed, check.sha256(), problem, machine.at(), isStale);
    }

    static int exitCode(List<Row> rows) {
        if (rows.stream().anyMatch(row -> row.state() == State.FAILED)) {
            return ExitCode.FAILED;
        }
        return rows.stream().anyMatch(row -> row.state() == State.WAITING) ? ExitCode.INCOMPLETE : ExitCode.DONE;
    }

    static CliFormat.Table table(List<Row> rows) {
        CliFormat.Table table = new CliFormat.Table("HOOK", "CLIENT", "MACHINE", "SIGNED", "HAS", "STATE", "");
        rows.forEach(row -> table.row(
                row.hook(),
                row.client(),
                row.machine(),
                row.signed() == null ? "-" : HookStatement.version(row.signed()),
                row.has() != null ? HookStatement.version(row.has()) : row.state() == State.WAITING ? "unknown" : "-",
                row.state().name(),
                Objects.requireNonNullElse(row.problem(), "")));
        return table;
    }
}
