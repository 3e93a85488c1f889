package io.holdfast.node.health;

import io.holdfast.common.TerminalEscaper;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.jobs.JobMachine;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.MachineFiles;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.util.List;
import java.util.Optional;

/** Reports the clients whose machine has taken over, and is backed up without being confirmed. Pure. */
public final class MachineHealthChecks {
    private MachineHealthChecks() {}

    public static List<HealthChecks.Fact> facts(StateQueries queries) {
        return queries.clients().stream()
                .filter(client -> !client.view().retired())
                .flatMap(client -> check(queries.state(), client).stream())
                .<HealthChecks.Fact>map(HealthChecks.Fact.Stated::new)
                .toList();
    }

    /**
     * Names the clients whose machine has taken over but has no backup yet. Only a note, so that {@code status} exits with 0
     * after a healthy switchover.
     */
    public static Optional<String> takeoverNote(StateQueries queries) {
        ClusterState state = queries.state();
        List<String> names = queries.clients().stream()
                .filter(client -> !client.view().retired()
                        && !unconfirmedSources(state, client).isEmpty()
                        && check(state, client).isEmpty())
                .map(client -> client.name())
                .toList();
        return names.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "The machine that has taken over may have outdated data, for %s: %s. Restore onto it before you start its applications; see: holdfast client confirm --help"
                                .formatted(
                                        Counts.of(names.size(), "client"),
                                        AgentReportTruncator.truncateLine(String.join(", ", names))));
    }

    /** The sources for which the machine at the active site is not in service. */
    static List<String> unconfirmedSources(ClusterState state, StateQueries.Client client) {
        MachinesInService machines = MachinesInService.of(state, client.id());
        return machines
                .unconfirmedSources(
                        FoundGuests.expand(state, client, client.view().allSources()),
                        MachinesInService.addressedMachine(
                                client.view(), state.epoch().site()),
                        Long.MAX_VALUE)
                .stream()
                .filter(source -> !machines.isReplicated(source))
                .toList();
    }

    private static Optional<StatusView.Need> check(ClusterState state, StateQueries.Client client) {
        List<String> sources = unconfirmedSources(state, client);
        if (sources.isEmpty()) {
            return Optional.empty();
        }
        String name = client.name();
        return state.jobsOf(client.id()).stream()
                .filter(job -> job.epoch().equals(state.epoch())
                        && !JobMachine.isOnOtherMachine(job)
                        && BackupFactsReader.isUnconfirmed(state, job))
                .findFirst()
                .map(job -> new StatusView.Need(
                        "unconfirmed",
                        "client " + name,
                        "The backups of client %s are unconfirmed, and restores skip them: its machine (%s) has taken over, and is not known to have the current data of %s. Restore that onto it %s. Only if it has the right data already, confirm it"
                                .formatted(
                                        name,
                                        BackupFacts.of(job.row().orElseThrow()).machineName(),
                                        AgentReportTruncator.truncateLine(String.join(", ", sources)),
                                        restoreAdvice(client.view(), sources.getFirst())),
                        "holdfast client confirm " + name));
    }

    private static String restoreAdvice(ClientResource client, String source) {
        return client.rules().system()
                        && List.of("/", ClientResource.RESCUE_SOURCE).contains(source)
                ? "(holdfast rescue %s)".formatted(TerminalEscaper.shellQuote(client.name()))
                : restoreAdvice(client.name(), source);
    }

    /** Names the restore that puts a machine into service for a source. */
    static String restoreAdvice(String client, String source) {
        String command = "(holdfast restore %s --target ".formatted(TerminalEscaper.shellQuote(client + ":" + source));
        if (MachineFiles.areIn(source)) {
            return command
                    + "FOLDER, and take what you need: each machine keeps its own accounts, keys, disks and addresses), then confirm it with --source %s --always"
                            .formatted(TerminalEscaper.shellQuote(source));
        }
        String method = Source.isNamed(source) ? Source.parse(source).method() : Source.FILES;
        if (method.equals(Source.FILES)) {
            return command + TerminalEscaper.shellQuote(source) + " --overwrite changed)";
        }
        if (method.equals(Source.SNAP)) {
            return command + "FOLDER) and confirm it: a snapshot cannot be written";
        }
        return command
                + (WalSource.isBase(source)
                        ? "'pgbase:///DATA_FOLDER?trusted'"
                        : TerminalEscaper.shellQuote(source + (source.contains("?") ? "," : "?") + "trusted")
                                + " --overwrite")
                + "), unless the other machine was compromised: a trusted dump can run code";
    }
}
