package io.holdfast.node.jobs;

import io.holdfast.common.TerminalEscaper;
import io.holdfast.node.api.Counts;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import io.holdfast.standard.WalSource;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Says what production lacks of one client, from when to when, and how to get it. Reports, restores and plans all use these words. Pure.
 *
 * @param backups not empty; in the order of {@link LateBackupHolds#unreleased}
 * @param allHeld whether each has its hold yet
 */
public record LateBackupAdvice(String client, List<LateBackup> backups, boolean allHeld) {
    private static final int MAX_COMMANDS = 5;
    private static final String NEW_DATABASE = "NEW_NAME";

    /** The advice for each client that has some of these backups, by name. */
    public static List<LateBackupAdvice> of(ClusterState state, List<LateBackup> backups) {
        Set<UUID> holds = backups.isEmpty() ? Set.of() : LateBackupHolds.holdIds(state);
        return backups.stream().collect(Collectors.groupingBy(LateBackup::client)).entrySet().stream()
                .map(own -> new LateBackupAdvice(
                        StateQueries.of(state).clientName(own.getKey()),
                        own.getValue(),
                        own.getValue().stream().allMatch(late -> holds.contains(late.hold()))))
                .sorted(Comparator.comparing(LateBackupAdvice::client))
                .toList();
    }

    /** What is lacking, and how to get it. */
    public String problem() {
        return "Production %s what client %s wrote at %s from %s to %s, in %s. %s is kept in %s, %s. To get it: %s"
                .formatted(
                        backups.getFirst().isLeftBehind() ? "may lack" : "lacks",
                        client,
                        backups.getFirst().machine().word(),
                        second(backups.stream()
                                .mapToLong(LateBackup::fromMicros)
                                .min()
                                .orElseThrow()),
                        second(backups.getFirst().untilMicros()),
                        AgentReportTruncator.truncateLine(backups.stream()
                                .flatMap(late -> late.clientSources().stream())
                                .distinct()
                                .collect(Collectors.joining(", "))),
                        endsAtOnce() ? "That" : "Some sources end earlier. What they have",
                        Counts.of(backups.size(), "backup"),
                        allHeld ? "now on hold" : "not on hold yet",
                        restoreCommands());
    }

    private boolean endsAtOnce() {
        Map<List<String>, Long> ends = backups.stream()
                .collect(Collectors.toMap(LateBackup::clientSources, LateBackup::untilMicros, Math::max));
        return Set.copyOf(ends.values()).size() == 1;
    }

    public String releaseCommand() {
        return "holdfast reconcile release " + TerminalEscaper.shellQuote(client);
    }

    /** The {@link #problem}, and how to end it. */
    public String text() {
        return problem() + ". Merge what you need, then: " + releaseCommand();
    }

    private static Instant second(long micros) {
        return Micros.toInstant(micros).truncatedTo(ChronoUnit.SECONDS);
    }

    /** Restores the newest backup of each source, machine and kind beside production. */
    private String restoreCommands() {
        Set<String> seen = new HashSet<>();
        Set<String> commands = new LinkedHashSet<>();
        for (LateBackup late : backups) {
            for (String source : late.sources()) {
                if (seen.add(late.machine() + " " + late.isLeftBehind() + " " + LateBackup.serverOf(source))) {
                    commands.add("holdfast restore " + restoreArguments(late.piece(), source));
                }
            }
        }
        return commands.stream().limit(MAX_COMMANDS).collect(Collectors.joining("; "))
                + (commands.size() > MAX_COMMANDS ? "; and so on" : "")
                + (commands.stream().anyMatch(command -> command.contains(NEW_DATABASE))
                        ? ". Drop " + NEW_DATABASE + " afterwards: a plan refuses a server with other databases"
                        : "");
    }

    private static String restoreArguments(UUID piece, String source) {
        if (!Source.isNamed(source)) {
            return piece + " --target FOLDER";
        }
        String what = TerminalEscaper.shellQuote(piece + (WalSource.isWal(source) ? "" : ":" + source));
        String method = Source.parse(source).method();
        return what
                + switch (SourceKind.of(method).orElse(SourceKind.FILES)) {
                    case PGWAL -> " --until latest --target 'pgbase:///FOLDER?trusted'";
                    case PGBASE -> " --target 'pgbase:///FOLDER?trusted'";
                    case POSTGRES, MARIADB, MYSQL -> " --target '" + method + "://" + NEW_DATABASE + "?trusted,shared'";
                    case SQLITE -> " --target sqlite:///NEW_FILE";
                    default -> " --target FOLDER";
                };
    }
}
