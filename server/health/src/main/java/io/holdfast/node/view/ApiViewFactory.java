package io.holdfast.node.view;

import io.holdfast.agent.proto.v1.DryRunCounts;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupLabel;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.RpoAtRisk;
import io.holdfast.node.api.SuspendedView;
import io.holdfast.node.jobs.ClusterHistory;
import io.holdfast.node.jobs.JobDrainPlanner;
import io.holdfast.node.jobs.JobMachine;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.JobProgressTracker;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.ClientNames;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergentJob;
import io.holdfast.replication.state.EpochRecord;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.PendingExpiry;
import io.holdfast.replication.state.PossiblyLostJob;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.UndoCopy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds the API's views from the cluster state and this node's observations. Pure. */
public final class ApiViewFactory {
    private static final Logger LOG = LoggerFactory.getLogger(ApiViewFactory.class);

    private static final String ADOPTED_NOTE = "was a continuous job; what it had stored is listed as a backup";

    private ApiViewFactory() {}

    /**
     * Builds a job's view.
     *
     * @param shownProtected whether it may be shown as DR_PROTECTED
     * @param safety the result of {@link #safety}
     * @param withLog whether to include the log lines
     */
    public static JobView job(
            StateQueries queries,
            JobRecord job,
            JobProgressTracker.View tracked,
            boolean shownProtected,
            JobView.Safety safety,
            boolean withLog,
            long nowMicros) {
        String clientName = queries.client(job.client())
                .map(c -> c.name())
                .or(() -> job.row().map(CatalogRecord::clientName))
                .orElse(job.client().toString());
        boolean backup = job.isBackup();
        boolean ended = job.state() != JobState.OPEN;
        boolean atDr = shownProtected && !isExpiredAtDrOnly(queries.state(), job);
        double seconds = ((ended ? job.endedMicros() : nowMicros) - job.openedMicros()) / 1e6;
        return new JobView(
                job.id(),
                job.kind(),
                JobRunner.toViewState(job.state()),
                job.level().isEmpty() ? null : job.level(),
                job.client(),
                clientName,
                job.piece().orElse(null),
                job.epoch().toString(),
                Moment.of(job.openedMicros()),
                ended ? Moment.of(job.endedMicros()) : null,
                JobDrainPlanner.displayMessage(queries.state(), job),
                job.continues().orElse(null),
                job.continuedBy().orElse(null),
                job.totals().warnings(),
                progress(job, tracked, seconds),
                !backup || !job.state().isComplete() && ended
                        ? Protection.NOT_APPLICABLE
                        : atDr ? Protection.DR_PROTECTED : Protection.UNPROTECTED,
                atDr ? Moment.of(job.protectedMicros()) : null,
                atDr ? Double.valueOf((job.protectedMicros() - job.endedMicros()) / 1e6) : null,
                safety,
                job.job().pairs().stream()
                        .map(p -> new JobView.Pair(
                                input(queries, job, p), queries.view(RestoreSpec.withoutGrant(p.output()))))
                        .toList(),
                withLog ? tracked.lines() : List.of(),
                job.state() == JobState.FAILED ? job.reason().word() : null,
                dryRun(tracked.outcome()));
    }

    private static JobView.@Nullable DryRun dryRun(@Nullable Outcome outcome) {
        if (outcome == null || !outcome.hasDryRun()) {
            return null;
        }
        DryRunCounts counts = outcome.getDryRun();
        return new JobView.DryRun(
                outcome.getFilesTotal(),
                counts.getBytes(),
                counts.getReplaced(),
                outcome.getFilesUnchanged(),
                counts.getRemoved(),
                counts.hasFreeBytes() ? counts.getFreeBytes() : -1,
                counts.getCaution());
    }

    /** Resolves a job's input. A restore reads from a site that still keeps its piece. */
    private static IdentifierView input(StateQueries queries, JobRecord job, Job.Pair pair) {
        return job.isBackup()
                ? JobMachine.addressResolver(queries, job).view(pair.input())
                : job.piece()
                        .map(piece -> queries.viewForRead(pair.input(), piece))
                        .orElseGet(() -> queries.view(pair.input()));
    }

    /** Whether a piece has expired at DR only (G5 in GC.md). It would be lost with the local site, as if never replicated. */
    private static boolean isExpiredAtDrOnly(ClusterState state, UUID piece) {
        return state.soleKeepingSite(piece).equals(Optional.of(Site.LOCAL));
    }

    private static boolean isExpiredAtDrOnly(ClusterState state, JobRecord job) {
        return job.row().filter(r -> isExpiredAtDrOnly(state, r.piece())).isPresent();
    }

    /**
     * Compares a job's protection with the level that its policy requires.
     *
     * @param shownProtected whether its piece is DR_PROTECTED
     * @param recorded whether both sites have acknowledged its newest log entry
     * @param otherSiteAway whether replication is asynchronous
     * @param atRisk what exists only at this site; null when recorded
     */
    public static JobView.Safety safety(
            StateQueries queries,
            JobRecord job,
            boolean shownProtected,
            boolean recorded,
            boolean otherSiteAway,
            @Nullable RpoAtRisk atRisk) {
        boolean backup = job.isBackup();
        PolicyResource.GreenAt wanted = backup ? requiredLevel(queries, job.client()) : PolicyResource.GreenAt.LOCAL;
        boolean whole =
                job.state().isComplete() && !queries.state().lostPieces().contains(job.id());
        boolean expiredAtDr = isExpiredAtDrOnly(queries.state(), job);
        Optional<PolicyResource.GreenAt> reached = !whole
                ? Optional.empty()
                : Optional.of(
                        shownProtected && !expiredAtDr
                                ? PolicyResource.GreenAt.DR_DATA
                                : recorded ? PolicyResource.GreenAt.DR_LOG : PolicyResource.GreenAt.LOCAL);
        boolean there = reached.filter(r -> r.compareTo(wanted) >= 0).isPresent();
        return new JobView.Safety(
                recorded ? Level.PROTECTED : Level.UNPROTECTED,
                recorded ? null : atRisk,
                wanted.word(),
                reached.map(PolicyResource.GreenAt::word).orElse("none"),
                there
                        && (!backup
                                || job.row()
                                        .filter(JobRecord::hasAllSources)
                                        .filter(row -> !row.optional().containsKey(JobRecord.LEFT_OUT_KEY))
                                        .isPresent())
                        && !BackupFactsReader.hasWarning(queries.state(), job),
                whole && !there && !job.isExpired() && !expiredAtDr ? wanted.word() : null,
                otherSiteAway);
    }

    /** Returns the level that a client's backups must reach: the highest if its policy is unknown, and LOCAL with one site. */
    public static PolicyResource.GreenAt requiredLevel(StateQueries queries, UUID client) {
        if (queries.state().hasOneSite()) {
            return PolicyResource.GreenAt.LOCAL;
        }
        try {
            return queries.client(client).map(c -> queries.policy(c).greenAt()).orElse(PolicyResource.GreenAt.DR_DATA);
        } catch (ApiException e) {
            LOG.debug("Client {} has no policy: {}", client, e.getMessage());
            return PolicyResource.GreenAt.DR_DATA;
        }
    }

    /** The counts of a job that has ended, as the cluster state has them. */
    public static JobView.Progress totals(JobRecord job) {
        return progress(
                job,
                new JobProgressTracker.View(Progress.getDefaultInstance(), null, "", "", 0, List.of()),
                (job.endedMicros() - job.openedMicros()) / 1e6);
    }

    private static JobView.Progress progress(JobRecord job, JobProgressTracker.View tracked, double seconds) {
        Progress now = tracked.progress();
        JobTotals totals = job.totals();
        Outcome outcome = tracked.outcome();
        boolean ended = job.state() != JobState.OPEN;
        long source = ended ? totals.sourceBytes() : 0;
        long stored = ended ? totals.bytesStored() : now.getBytesStored();
        return new JobView.Progress(
                ended ? "" : now.getPhase(),
                ended ? totals.files() : now.getFiles(),
                totals.filesUnchanged(),
                ended ? totals.bytesRead() : now.getBytesRead(),
                ended ? totals.bytesNew() : now.getBytesNew(),
                stored,
                ended && now.getBytesDurable() == 0 ? stored : now.getBytesDurable(),
                now.getChunksDurable(),
                source,
                source == 0 || !job.isBackup() ? 1 : (double) source / Math.max(1, stored),
                seconds,
                outcome == null || job.isBackup() ? null : Long.valueOf(outcome.getFirstByteMillis()));
    }

    public static PieceView piece(
            StateQueries queries, CatalogRow row, @Nullable JobRecord job, boolean shownProtected) {
        CatalogRecord record = row.record();
        Optional<ExpiredPiece> expiry = queries.state().expiry(record.piece());
        Optional<PendingExpiry> ending = queries.state().pendingExpiry(record.piece());
        long expires = ending.map(PendingExpiry::dueMicros).orElse(record.expiryMicros());
        // The row's expiry reflects the policy at backup time, which may have changed.
        boolean isOpen = expires == Long.MAX_VALUE
                || ending.isEmpty()
                        && !UndoCopy.is(record)
                        && queries.retentionChangedMicros(record.client()) > record.backupTimeMicros();
        boolean atDr = shownProtected && !isExpiredAtDrOnly(queries.state(), record.piece());
        BackupFacts facts = BackupFactsReader.of(queries.state(), record);
        Map<String, String> optional = new TreeMap<>(facts.fields());
        optional.put(BackupLabel.FIELD, facts.label().word());
        String clientName = ClientNames.currentName(queries.state(), record);
        if (!clientName.equals(record.clientName())) {
            optional.put("formerClientName", record.clientName());
        }
        return new PieceView(
                record.piece(),
                record.client(),
                clientName,
                record.dataPiece(),
                record.type(),
                record.owner(),
                queries.viewForRead(Identifier.parse(record.location()), record.piece()),
                Moment.of(record.backupTimeMicros()),
                isOpen ? null : Moment.of(expires),
                isOpen && !queries.retentionOf(record.client()).isForeverAtAnySite(),
                record.sizeBytes(),
                record.originCatalog(),
                atDr ? Protection.DR_PROTECTED : Protection.UNPROTECTED,
                atDr && job != null ? Moment.of(job.protectedMicros()) : null,
                facts.state(),
                List.of(Site.LOCAL, Site.DR).stream()
                        .filter(site -> expiry.filter(e -> e.isExpiredAt(site)).isEmpty())
                        .map(Site::word)
                        .toList(),
                optional);
    }

    /** The clients that would be, or are, suspended while a site is active. */
    public static List<SuspendedView> suspendedClients(StateQueries queries, Site active) {
        List<SuspendedView> result = new ArrayList<>();
        for (StateQueries.Client client : queries.clients()) {
            queries.noBackupReason(client, active)
                    .ifPresent(why -> result.add(new SuspendedView(client.id(), client.name(), why)));
        }
        return result;
    }

    /** Returns the names of the clients that are backed up while a site is active. */
    public static List<String> backedUpClients(StateQueries queries, Site active) {
        return queries.clients().stream()
                .filter(c -> queries.noBackupReason(c, active).isEmpty())
                .map(c -> c.name())
                .toList();
    }

    /** Every distinct identifier in use, logical and as it is dialled now. */
    public static List<IdentifierView> resolvedIdentifiers(StateQueries queries) {
        return queries.clients().stream()
                .flatMap(client -> identifiers(queries, client).stream())
                .distinct()
                .map(queries::view)
                .toList();
    }

    /** The identifiers in use, catalogs' among them, that cannot be dialled while a site is active. */
    public static List<IdentifierView> unmappedIdentifiers(StateQueries queries, Site active) {
        return unmappedIdentifiers(queries, active, _ -> true);
    }

    /** Like {@link #unmappedIdentifiers(StateQueries, Site)}, but checks only the sources of clients that match the filter. */
    public static List<IdentifierView> unmappedIdentifiers(
            StateQueries queries, Site active, Predicate<StateQueries.Client> clientFilter) {
        Set<String> all = new LinkedHashSet<>();
        // Clients with the same group and catalog have the same output addresses, so check only
        // one.
        Map<List<?>, Boolean> refused = new HashMap<>();
        for (StateQueries.Client client : queries.clients()) {
            if (clientFilter.test(client)
                    && queries.addressAt(client.view().address(), active).isEmpty()) {
                all.add(source(client));
            }
            if (refused.computeIfAbsent(
                    List.of(client.view().group(), client.view().catalog()),
                    _ -> output(queries, client)
                            .map(Identifier::parse)
                            .filter(output -> queries.view(output, active).physical() == null)
                            .isPresent())) {
                output(queries, client).ifPresent(all::add);
            }
        }
        queries.catalogs().forEach(c -> all.add(new Identifier(c.address(), "READ", List.of(), "").toString()));
        return all.stream()
                .map(logical -> queries.view(Identifier.parse(logical), active))
                .filter(view -> view.physical() == null)
                .toList();
    }

    /** The logical identifiers of a client's backups: its source, and where its pieces go. */
    public static List<String> identifiers(StateQueries queries, StateQueries.Client client) {
        return Stream.concat(Stream.of(source(client)), output(queries, client).stream())
                .toList();
    }

    private static String source(StateQueries.Client client) {
        return Source.input(client.view().address(), client.view().backupRoot(), List.of())
                .toString();
    }

    private static Optional<String> output(StateQueries queries, StateQueries.Client client) {
        try {
            UUID none = new UUID(0, 0);
            Identifier output =
                    JobPlanner.backup(queries, client, "/", none, none).output();
            return Optional.of(output.toString().replace(",piece:" + none, ""));
        } catch (ApiException e) {
            LOG.debug("client {} has no output to show: {}", client.name(), e.getMessage());
            return Optional.empty();
        }
    }

    /** Returns the loss ledger that a failover would produce now. */
    public static LossLedgerView previewLossLedger(ClusterState state, Optional<Long> lastContactMicros) {
        List<LossLedgerView.Entry> entries = new ArrayList<>();
        state.jobsAtRisk().forEach(job -> entries.add(lossEntry(state, job, job.state(), false)));
        entries.addAll(entriesKeptOnlyBy(state, state.epoch().site(), Long.MAX_VALUE, false));
        return new LossLedgerView(
                null,
                lastContactMicros.map(Moment::of).orElse(null),
                false,
                entries,
                LossLedgerSources.before(state, Long.MAX_VALUE));
    }

    /**
     * Returns entries for the pieces that only the lost site keeps, because they had expired at the other by {@code
     * untilMicros}.
     */
    private static List<LossLedgerView.Entry> entriesKeptOnlyBy(
            ClusterState state, Site lost, long untilMicros, boolean complete) {
        List<LossLedgerView.Entry> entries = new ArrayList<>();
        for (ExpiredPiece expiry : state.expiries()) {
            if (!expiry.soleKeepingSite().equals(Optional.of(lost)) || expiry.timeMicros() > untilMicros) {
                continue;
            }
            Optional<JobRecord> job = expiry.job().flatMap(state::job);
            entries.add(new LossLedgerView.Entry(
                    expiry.job().orElse(new UUID(0, 0)),
                    expiry.client(),
                    clientName(state, expiry.client()),
                    expiry.piece(),
                    "UNPROTECTED",
                    Moment.of(job.map(JobRecord::openedMicros).orElse(0L)),
                    job.map(j -> Moment.of(j.endedMicros())).orElse(null),
                    job.map(j -> j.totals().sourceBytes()).orElse(0L),
                    complete ? "MERGED" : null,
                    "was kept by site %s alone: its retention at site %s was over"
                            .formatted(lost.word(), lost.peer().word())));
        }
        return entries;
    }

    /**
     * The ledger of the newest forced change of the active site. It is complete when the lost site has
     * handed over everything; a planned change after it needed both sites, so it is complete then too.
     */
    public static LossLedgerView lossLedger(ClusterState state, Optional<Long> lastContactMicros) {
        List<EpochRecord> epochs = state.epochs();
        Optional<EpochRecord> forced =
                epochs.stream().filter(e -> e.change().kind().isFailover()).reduce((_, later) -> later);
        boolean complete = forced.isPresent()
                && (!epochs.getLast().equals(forced.get())
                        || ReturnedSiteViews.isHandoverComplete(
                                state, forced.get().change()));
        List<LossLedgerView.Entry> entries = new ArrayList<>();
        Set<UUID> listed = new LinkedHashSet<>();
        for (PossiblyLostJob entry : state.lossLedger()) {
            listed.add(entry.job());
            state.job(entry.job()).ifPresent(job -> entries.add(lossEntry(state, job, entry.atFork(), complete)));
        }
        forced
                .map(e -> entriesKeptOnlyBy(state, e.change().epoch().site().peer(), e.timeMicros(), complete))
                .orElse(List.of())
                .stream()
                .filter(e -> listed.add(e.job()))
                .forEach(entries::add);
        forced.map(e -> recoveredJobs(state, epochs, e)).orElse(List.of()).stream()
                .filter(j -> listed.add(j.id()))
                .forEach(job -> entries.add(unseenEntry(state, job)));
        forced.flatMap(e -> ReturnedSiteViews.report(state, e.change())).stream()
                .flatMap(r -> r.jobs().stream())
                .filter(j -> j.isBackup() && listed.add(j.job()))
                .forEach(job -> entries.add(unseenEntry(state, job)));
        entries.sort(Comparator.comparingLong(e -> e.started().micros()));
        return new LossLedgerView(
                forced.map(e -> e.change().epoch().toString()).orElse(null),
                forced.flatMap(e -> lostSince(e, lastContactMicros))
                        .map(Moment::of)
                        .orElse(null),
                complete,
                entries,
                forced.map(e -> LossLedgerSources.before(state, e.timeMicros())).orElse(List.of()));
    }

    /**
     * Returns the last contact with the lost site. Prefers the cluster state's value, which survives restarts. This node's own
     * value counts only if it precedes the failover, since the site may have returned.
     */
    private static Optional<Long> lostSince(EpochRecord forced, Optional<Long> lastContactMicros) {
        return forced.change().lastContactMicros() > 0
                ? Optional.of(forced.change().lastContactMicros())
                : lastContactMicros.filter(at -> at <= forced.timeMicros());
    }

    /** Returns the jobs recovered from the site that this failover replaced. Jobs of older epochs belong to an earlier loss. */
    private static List<JobRecord> recoveredJobs(ClusterState state, List<EpochRecord> epochs, EpochRecord forced) {
        int at = epochs.indexOf(forced);
        return state.jobs().stream()
                .filter(j -> j.recovered() && !j.isContinuous())
                .filter(j -> at == 0
                        || j.epoch().compareTo(epochs.get(at - 1).change().epoch()) >= 0)
                .toList();
    }

    /** Builds a ledger entry. A job counts as aborted only once its site has returned. */
    private static LossLedgerView.Entry lossEntry(
            ClusterState state, JobRecord job, JobState atFork, boolean siteIsBack) {
        boolean open = atFork == JobState.OPEN;
        boolean isAdopted = ClusterHistory.isAdopted(state, job.client(), job.id());
        String resolution = job.recovered() || job.isProtected() || (siteIsBack && isAdopted)
                ? "MERGED"
                : siteIsBack && (job.state() == JobState.CANCELLED || job.state() == JobState.FAILED)
                        ? "ABORTED"
                        : null;
        return new LossLedgerView.Entry(
                job.id(),
                job.client(),
                clientName(state, job.client()),
                job.piece().orElse(null),
                open ? "OPEN" : "UNPROTECTED",
                Moment.of(job.openedMicros()),
                job.endedMicros() == 0 ? null : Moment.of(job.endedMicros()),
                job.totals().sourceBytes(),
                resolution,
                isAdopted
                        ? ADOPTED_NOTE
                        : open
                                ? "was running when the site was lost; no outcome was seen here"
                                : "was acknowledged at the lost site and may be incomplete here");
    }

    private static LossLedgerView.Entry unseenEntry(ClusterState state, JobRecord job) {
        return new LossLedgerView.Entry(
                job.id(),
                job.client(),
                clientName(state, job.client()),
                job.piece().orElse(null),
                "UNSEEN",
                Moment.of(job.openedMicros()),
                Moment.of(job.endedMicros()),
                job.totals().sourceBytes(),
                "MERGED",
                "was acknowledged at the lost site, never seen here; recovered when that site returned");
    }

    /** Builds the ledger entry of a job that appears only in the returned site's report. */
    private static LossLedgerView.Entry unseenEntry(ClusterState state, DivergentJob job) {
        boolean isAdopted = ClusterHistory.isAdopted(state, job.client(), job.job());
        return new LossLedgerView.Entry(
                job.job(),
                job.client(),
                clientName(state, job.client()),
                null,
                "UNSEEN",
                Moment.of(job.openedMicros()),
                job.endedMicros() == 0 ? null : Moment.of(job.endedMicros()),
                0,
                switch (job.fate()) {
                    case RECOVERED -> null;
                    case ABORTED, HISTORY -> isAdopted ? "MERGED" : "ABORTED";
                    case CORRUPTION -> "LOST";
                },
                switch (job.fate()) {
                    case RECOVERED -> "was acknowledged at the lost site; its data is being replicated";
                    case ABORTED -> isAdopted ? ADOPTED_NOTE : "was running at the lost site; run it again";
                    case HISTORY -> "ended there as " + job.state() + ": " + job.message();
                    case CORRUPTION -> "the two sites have different backups for it: verify both";
                });
    }

    /** A client's name; its id when it is gone. */
    public static String clientName(ClusterState state, UUID client) {
        return StateQueries.of(state).clientName(client);
    }
}
