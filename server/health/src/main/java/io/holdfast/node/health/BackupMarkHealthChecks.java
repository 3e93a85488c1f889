package io.holdfast.node.health;

import io.holdfast.node.api.BackupMark;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.StateQueries;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The {@link HealthChecks} for suspect and bad backups. Pure. */
public final class BackupMarkHealthChecks {
    private BackupMarkHealthChecks() {}

    /** For each client, the oldest mark that waits for an operator. */
    public static List<Fact> facts(StateQueries queries) {
        List<Fact> facts = new ArrayList<>();
        for (BackupMarks marks : BackupMarks.all(queries.state()).toList()) {
            Optional<StateQueries.Client> client = queries.client(marks.client());
            if (client.isPresent() && !marks.unresolvedBackups().isEmpty()) {
                facts.add(markedBackup(
                        client.get().name(), marks.unresolvedBackups().getFirst()));
            }
        }
        return facts;
    }

    /** A client's backup is suspect, or bad without a good one after it. */
    private static Fact markedBackup(String client, BackupMarks.MarkedBackup backup) {
        String subject = "client " + client;
        String time = HealthChecks.formatTime(backup.timeMicros());
        return backup.mark() == BackupMark.SUSPECT
                ? Fact.stated(
                        "suspect-backup",
                        subject,
                        "Client %s may have been hit by ransomware: in its backup of %s, %s. Earlier backups are kept until that one is marked good or bad"
                                .formatted(client, time, backup.reason()),
                        "holdfast mark " + backup.piece())
                : Fact.stated(
                        "bad-backup",
                        subject,
                        "The backups of client %s count as bad since %s, and earlier ones do not expire. Restore its files, back it up, and mark that backup good. If it is retired, mark its newest backup good"
                                .formatted(client, time),
                        "holdfast backups --client " + client);
    }
}
