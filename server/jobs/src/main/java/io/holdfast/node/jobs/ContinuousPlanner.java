package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.UndoCopy;
import io.holdfast.standard.WalSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Plans {@link Continuous} jobs: what they follow, what they build on, and what their orders say. Pure. */
public final class ContinuousPlanner {

    /**
     * Each source leaves a job an hour. Its checkpoints are collected only while the cluster state still has that job, which must
     * therefore outlast the two marks that lie a day apart.
     */
    private static final int MAX_SOURCES = ClusterState.MAX_JOBS / 40;

    private ContinuousPlanner() {}

    /** @throws ApiException REFUSED if a client's new settings would give the cluster too many continuous sources */
    public static void requireWithinLimit(ClusterState state, Resource written) {
        if (written.type() != Resource.Type.CLIENT
                || !ClientResource.of(written).continuous()) {
            return;
        }
        StateQueries queries = StateQueries.of(state);
        int added = ClientResource.of(written).continuousSources().size()
                - queries.client(written.id())
                        .map(old -> old.view().continuousSources().size())
                        .orElse(0);
        if (added > 0
                && added
                                + queries.clients().stream()
                                        .mapToInt(client ->
                                                sourcesOf(state, client).size())
                                        .sum()
                        > MAX_SOURCES) {
            throw ApiException.refused(
                    "Refused client '%s': a cluster protects at most %d sources continuously"
                            .formatted(written.name(), MAX_SOURCES),
                    "Set --continuous=false for it, or for another client");
        }
    }

    /** A client's continuous sources, with the guests that are present in place of a pattern. */
    public static List<String> sourcesOf(ClusterState state, StateQueries.Client client) {
        List<String> listed = client.view().continuousSources();
        return listed.isEmpty() ? listed : FoundGuests.expand(state, client, listed);
    }

    /** A job that follows a client's source. States are read from the live files, also if its backups need a snapshot. */
    public static Job job(StateQueries queries, StateQueries.Client client, String source, UUID id) {
        Job job = JobPlanner.backup(queries, client, WalSource.of(source), id, JobPlanner.pieceIdFor(id));
        List<Identifier.Param> live = new ArrayList<>(job.input().params());
        live.remove(Identifier.positional(Source.SNAP));
        return Job.of(id, job.input().withParams(live), job.output());
    }

    /** Whether a scheduled backup has all of a source, so that its continuous job can build on it. */
    public static boolean isBaseOf(CatalogRecord row, String followed) {
        String source = WalSource.baseOf(followed);
        if (Continuous.isOf(row) || Source.isNamed(source)) {
            return !Continuous.isOf(row) && NamedSourcePlanner.hasDump(row, source);
        }
        return !UndoCopy.is(row)
                && !row.optional().containsKey(CatalogRecord.IMPORTED)
                && BackupFacts.of(row).sources().stream()
                        .anyMatch(part ->
                                ClientResource.isIn(source, part) && !MissingSourceDetector.hasFailed(row, part));
    }

    /** Earlier backups are of data that a restore has replaced since. WAL shows that by itself. */
    public static long historyStartMicros(ClusterState state, UUID client, String source) {
        return MachinesInService.of(state, client)
                .lastChange(source, Long.MAX_VALUE)
                .filter(_ -> !WalSource.isBase(WalSource.baseOf(source)))
                .map(MachinesInService.Change::fromMicros)
                .orElse(0L);
    }

    /** Whether a restore is replacing a source on a machine. Its half-written data must not become the newest state. */
    public static boolean isBeingRestored(ClusterState state, StateQueries.Client client, Site machine, String source) {
        return !WalSource.isBase(source)
                && state.openJobs().stream()
                        .filter(job -> job.isRestore()
                                && job.client().equals(client.id())
                                && JobMachine.siteOf(job, client.view()) == machine)
                        .anyMatch(job -> !RestoreSpec.of(job.job()).has(RestoreSpec.Flag.TEST)
                                && InPlaceRestores.replacesPartOf(job, source));
    }

    static void addTo(BackupOrder.Builder order, StateQueries queries, JobRecord job, CatalogRecord planned) {
        String source = Source.place(job.input());
        ClusterState state = queries.state();
        List<JobRecord> before = NamedSourcePlanner.previousBackups(state, job, planned);
        order.setLevel(WalSource.isWal(source) ? Continuous.LEVEL : Continuous.ORDER_LEVEL)
                .setMinFiles(Source.isNamed(source) ? 0 : MissingSourceDetector.minFiles(state, job, source))
                .setJudgedMicros(Math.max(
                        before.stream()
                                .filter(JobRecord::isLiveBackup)
                                .mapToLong(JobRecord::openedMicros)
                                .max()
                                .orElse(0),
                        BackupMarks.of(state, job.client()).entries().stream()
                                .mapToLong(BackupMarks.MarkedBackup::timeMicros)
                                .max()
                                .orElse(0)));
    }
}
