package io.holdfast.node.health;

import io.holdfast.node.api.BackupMark;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.StateQueries;
import java.util.List;

/** The {@link HealthChecks} for suspect and bad backups. Pure. */
public final class BackupMarkHealthChecks {
    private BackupMarkHealthChecks() {}

    /** For each client, the oldest mark that waits for an operator. */
    public static List<HealthChecks.Fact> facts(StateQueries queries) {
        return BackupMarks.all(queries.state())
                .<HealthChecks.Fact>flatMap(marks ->
                        queries.client(marks.client()).stream()
                                .map(StateQueries.Client::view)
                                .flatMap(client ->
                                        marks.unresolved().stream()
                                                .limit(1)
                                                .map(backup ->
                                                        new HealthChecks.Fact.Marked(
                                                                client.name(), backup))))
                .toList();
    }

    static Need markedBackup(HealthChecks.Fact.Marked fact) {
        String subject = "client " + fact.client();
        String time = HealthChecks.formatTime(fact.backup().timeMicros());
        return fact.backup().mark() == BackupMark.SUSPECT
                ? new Need(
                        "suspect-backup",
                        subject,
                        "Client %s may have been hit by ransomware: in its backup of %s, %s. Earlier backups are kept until that one is marked good or bad"
                                .formatted(fact.client(), time, fact.backup().reason()),
                        "holdfast mark " + fact.backup().piece())
                : new Need(
                        "bad-backup",
                        subject,
                        "The backups of client %s count as bad since %s, and earlier ones do not expire. Restore its files, back it up, and mark that backup good. If it is retired, mark its newest backup good"
                                .formatted(fact.client(), time),
                        "holdfast backups --client " + fact.client());
    }
}
