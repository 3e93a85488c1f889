package io.holdfast.node.cli.selection;

import io.holdfast.node.api.RestorePointApi.Aim;
import io.holdfast.node.api.RestorePointApi.PendingWal;
import io.holdfast.node.api.RestorePointApi.Resolution;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.RestorePointApi.Wish;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.standard.Micros;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Selects the backup of a restore, which may be in a continuous job that still runs. */
public final class RestoreChoice {
    private RestoreChoice() {}

    /**
     * @param text as for {@link BackupSelection}; a backup that is named by its id is used as it is
     * @param moment empty for the newest stored state
     * @param dryRun whether to end no job, and so to do without the WAL of a running one
     */
    public static BackupSelection find(
            ClusterClient cluster, String text, Optional<Instant> moment, Unclean unclean, boolean dryRun)
            throws InterruptedException {
        Optional<String> client = BackupSelection.clientIn(cluster, text);
        if (client.isEmpty()) {
            return BackupSelection.byId(cluster, text, null, unclean);
        }
        Wish wish = BackupSelection.wish(
                client.get(),
                BackupSelection.pathIn(text),
                moment.isPresent() ? Aim.MOMENT : Aim.NEWEST,
                moment.map(Micros::of).orElse(null),
                unclean);
        return resolve(cluster, wish, dryRun);
    }

    /** As {@link #find}, but replays no log. Files and guests get their last state up to a time. */
    public static BackupSelection findWithoutLogs(
            ClusterClient cluster, String text, @Nullable String at, Unclean unclean, boolean dryRun)
            throws InterruptedException {
        Optional<String> client = BackupSelection.clientIn(cluster, text);
        if (client.isEmpty()) {
            return BackupSelection.byId(cluster, text, at, unclean);
        }
        Long limit = BackupSelection.limitMicros(cluster, client.get(), text, at);
        return resolve(
                cluster,
                BackupSelection.wish(client.get(), BackupSelection.pathIn(text), Aim.STATE, limit, unclean),
                dryRun);
    }

    private static BackupSelection resolve(ClusterClient cluster, Wish wish, boolean dryRun)
            throws InterruptedException {
        Resolution answer = RestorePoints.ask(cluster, wish);
        PendingWal pending = answer.pendingWal();
        // A preview of files lists what would be replaced, which an older state would get wrong. Their job begins anew
        // at once.
        if (pending != null && dryRun && !pending.jobs().isEmpty() && wish.aim() != Aim.STATE) {
            String real = "A real restore first ends job %s, to get what it has stored."
                    .formatted(pending.jobs().getFirst());
            if (answer.backup() == null || wish.aim() == Aim.MOMENT) {
                throw CliException.failed("No listed backup has that moment yet, so it cannot be previewed.", real);
            }
            cluster.note(real);
        } else if (pending != null) {
            answer = RestorePoints.afterListingWal(cluster, wish, pending);
        }
        return BackupSelection.of(cluster, wish, answer);
    }
}
