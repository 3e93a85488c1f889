package io.holdfast.node.view;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.LossLedgerView.SourcePoint;
import io.holdfast.node.api.Moment;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.WalSource;
import java.util.Comparator;
import java.util.List;

/** Says, for the loss ledger, which moment of each source has survived its site. Pure. */
public final class LossLedgerSources {
    private LossLedgerSources() {}

    /** @param lossMicros backups that were protected after this time do not count */
    public static List<SourcePoint> before(ClusterState state, long lossMicros) {
        return StateQueries.of(state).clients().stream()
                .filter(client -> !client.view().retired())
                .flatMap(client -> FoundGuests.expand(
                                state, client, client.view().allSources())
                        .stream()
                        .map(source -> point(state, client, source, lossMicros)))
                .sorted(Comparator.comparingLong(
                        point -> point.asOf() == null ? 0 : point.asOf().micros()))
                .toList();
    }

    private static SourcePoint point(ClusterState state, StateQueries.Client client, String source, long lossMicros) {
        BackupQuery query = BackupQuery.UNDATED.containing(source).clean();
        Moment asOf = state.jobsOf(client.id()).stream()
                .filter(job -> job.isLiveBackup()
                        && !job.isExpired()
                        && job.isProtected()
                        && job.protectedMicros() <= lossMicros)
                .flatMap(job -> job.row().stream())
                .map(row -> BackupFactsReader.of(state, row))
                .filter(backup -> query.allows(backup) && !backup.lacks().contains(source))
                .map(BackupFacts::timeMicros)
                .max(Comparator.naturalOrder())
                .map(Moment::of)
                .orElse(null);
        return new SourcePoint(client.name(), source, asOf, client.view().shipWal() && WalSource.isBase(source));
    }
}
