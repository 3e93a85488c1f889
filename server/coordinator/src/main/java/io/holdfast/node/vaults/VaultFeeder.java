package io.holdfast.node.vaults;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.folder.VaultBackup;
import io.holdfast.chunk.folder.VaultContents;
import io.holdfast.chunk.folder.VaultMarker;
import io.holdfast.chunk.folder.VaultMedium;
import io.holdfast.chunk.folder.VaultWriter;
import io.holdfast.common.ErrorText;
import io.holdfast.common.Intervals;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.retention.RetentionService;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import io.holdfast.standard.VaultResource;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds one version of a vault in one epoch, on a thread of its own, so that nothing else ever waits for the vault. It is a platform thread,
 * because a hanging mount would block the carrier of a virtual one.
 */
final class VaultFeeder {
    private static final Logger LOG = LoggerFactory.getLogger(VaultFeeder.class);

    /** How soon a disk is noticed. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** How often dates are renewed, and an idle bucket is asked. */
    private static final Duration REVIEW_INTERVAL = Duration.ofHours(1);

    /** More than is ever in flight, so a round that has sent this much has overcome the problem of the round before. */
    private static final long RECOVERED_BYTES = 512 << 20;

    private static final Duration MAX_PAUSE = Duration.ofSeconds(2);
    private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(1);

    final Resource resource;
    final Epoch epoch;
    private final VaultResource vault;
    private final VaultFeeders.Node node;
    private final VaultAccess access;
    private final Path mirrors;
    private final ListedBackups listing;
    private final VaultPacer pacer;
    private final Semaphore wakeups = new Semaphore(0);
    private final AtomicInteger askedChecks = new AtomicInteger();
    private final Thread thread;
    private volatile boolean stopped;
    private volatile VaultStatus status = VaultStatus.UNKNOWN;
    private volatile long plannedIndex = -1;
    private volatile int doneChecks;
    private volatile long sentBeforeRound;
    private volatile Optional<VaultView.Rescued> rescued = Optional.empty();

    // Confined to the thread.
    private @Nullable VaultMedium medium;
    private @Nullable VaultSession session;
    private List<VaultBackup> listed = List.of();
    private Instant reviewedAt = Instant.EPOCH;

    VaultFeeder(Resource resource, Epoch epoch, VaultFeeders.Node node, VaultAccess access) {
        this.resource = resource;
        this.epoch = epoch;
        this.vault = VaultResource.of(resource);
        this.node = node;
        this.access = access;
        this.mirrors = access.folderOf(resource).resolve("written");
        this.listing = new ListedBackups(node.rpcClients());
        this.pacer = new VaultPacer(
                vault.rate(), () -> VaultPacer.isBusy(node.stateStore().state()));
        this.thread = Thread.ofPlatform().daemon().name("vault-" + vault.name()).unstarted(this::run);
    }

    void start() {
        thread.start();
    }

    /** Asks the thread to end, and returns whether it has. */
    boolean stop() {
        stopped = true;
        thread.interrupt();
        return !thread.isAlive();
    }

    boolean isAlive() {
        return thread.isAlive();
    }

    void wake() {
        wakeups.release();
    }

    void askForCheck() {
        askedChecks.incrementAndGet();
        wake();
    }

    VaultStatus status() {
        return status;
    }

    /** A vault is current only if the feeder has seen every backup of the cluster state. */
    VaultView view(long appliedIndex) {
        boolean isBehind = plannedIndex < appliedIndex || doneChecks != askedChecks.get();
        VaultStatus known = status;
        boolean hasRecovered =
                known.state() == VaultView.State.BUSY && pacer.sentBytes() - sentBeforeRound > RECOVERED_BYTES;
        VaultStatus now = hasRecovered ? known.with(VaultView.State.BUSY, Optional.empty()) : known;
        boolean isCheckAsked = doneChecks != askedChecks.get() && now.state() == VaultView.State.FAILING;
        return (isCheckAsked || (isBehind && now.state() == VaultView.State.CURRENT)
                        ? now.with(VaultView.State.BUSY)
                        : now)
                .view(vault, pacer.sentBytes(), rescued);
    }

    private boolean mayFeed() {
        return !stopped
                && node.isLeader().getAsBoolean()
                && node.stateStore().state().epoch().equals(epoch);
    }

    private void run() {
        Duration retryDelay = POLL_INTERVAL;
        try {
            loadMirrors();
            while (mayFeed()) {
                int asked = askedChecks.get();
                long began = System.nanoTime();
                sentBeforeRound = pacer.sentBytes();
                boolean isOk = tryRound(asked != doneChecks);
                doneChecks = asked;
                retryDelay =
                        isOk ? POLL_INTERVAL : Collections.min(List.of(retryDelay.multipliedBy(2), MAX_RETRY_DELAY));
                // Planning reads every backup, which in a large cluster must not become the leader's main work.
                long tookMillis = sentBeforeRound == pacer.sentBytes() ? (System.nanoTime() - began) / 1_000_000 : 0;
                Thread.sleep(Math.min(MAX_PAUSE.toMillis(), 4 * tookMillis));
                awaitWork(retryDelay, isOk);
            }
        } catch (InterruptedException _) {
            LOG.debug("Vault {} is no longer fed from here", vault.name());
        } finally {
            closeAll();
        }
    }

    /** After a failure only a check, which an operator asks for, ends the wait early. */
    private void awaitWork(Duration limit, boolean isOk) throws InterruptedException {
        long end = System.nanoTime() + limit.toNanos();
        while (wakeups.tryAcquire(end - System.nanoTime(), TimeUnit.NANOSECONDS)) {
            wakeups.drainPermits();
            if (isOk || doneChecks != askedChecks.get()) {
                return;
            }
        }
    }

    private void loadMirrors() {
        try {
            status = status.withDisks(VaultContents.readAll(mirrors));
        } catch (IOException | RuntimeException e) {
            LOG.warn("What vault {} held is unknown until it is seen again: {}", vault.name(), ErrorText.of(e));
        }
    }

    private boolean tryRound(boolean isCheckAsked) {
        try {
            try {
                return round(isCheckAsked);
            } catch (VaultWriter.Outdated _) {
                closeAll();
                return round(isCheckAsked);
            }
        } catch (IOException | RuntimeException e) {
            closeAll();
            plannedIndex = -1;
            String why = VaultAccess.explain(e);
            if (mayFeed() && !status.problem().equals(Optional.of(why))) {
                LOG.warn("Vault {} is not fed; it is tried again: {}", vault.name(), why);
            }
            status = status.failing(why).waitingFor(missingEverywhere());
            return false;
        }
    }

    /** Returns false if it must be repeated. */
    private boolean round(boolean isCheckAsked) throws IOException {
        Instant now = node.clock().instant();
        boolean isReview = Intervals.hasElapsed(REVIEW_INTERVAL, reviewedAt, now);
        long index = node.stateStore().appliedIndex();
        boolean hasNews = isReview || index != plannedIndex;
        if (isReview) {
            listing.forget();
        }
        if (hasNews) {
            listed = listing.of(node.stateStore().queries(), vault);
        }
        VaultSession before = session;
        Optional<VaultSession> open = openSession();
        boolean isDone = true;
        if (open.isEmpty()) {
            status = status.absent(vault);
            status = hasNews || before != null ? status.waitingFor(missingEverywhere()) : status;
        } else if (hasNews
                || isCheckAsked
                || before == null
                || !before.marker.equals(open.get().marker)
                || open.get().areClusterFilesDue()) {
            if (isReview) {
                open.get().writer().requireCurrent();
            }
            isDone = feed(open.get(), isCheckAsked);
        }
        reviewedAt = isReview ? now : reviewedAt;
        plannedIndex = isDone ? index : -1;
        return isDone;
    }

    /** Empty if the place has no marker. A folder is asked each time, since its disk may have been changed. */
    private Optional<VaultSession> openSession() throws IOException {
        if (session != null && vault.bucket().isPresent()) {
            return Optional.of(session);
        }
        VaultMedium place = medium != null
                ? medium
                : access.open(vault, access.folderOf(resource).resolve("writer"));
        medium = place;
        Optional<VaultMarker> marker = place.marker(access.cluster);
        if (session != null && !marker.equals(Optional.of(session.marker))) {
            session.close();
            session = null;
        }
        if (session == null && marker.isPresent()) {
            status = status.with(VaultView.State.BUSY);
            session = new VaultSession(
                    place,
                    marker.get(),
                    node,
                    this::readFromSite,
                    new VaultWriter.Options(
                            mirrors,
                            epoch,
                            node.grace(),
                            VaultWriter.Options.PACK_BYTES,
                            RetentionService::seriesKey,
                            pacer,
                            node.clock()));
        }
        return Optional.ofNullable(session);
    }

    private void readFromSite(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        if (!mayFeed()) {
            thread.interrupt();
        }
        pacer.beforeReading();
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("interrupted");
        }
        node.siteStores().read(ids, sink);
    }

    private boolean feed(VaultSession open, boolean isCheckAsked) throws IOException {
        pacer.resume();
        if (open.writer().hasLostPacks()) {
            status = status.withDisks(status.disksBut(open.marker.id()));
            check(open, false);
        }
        List<VaultBackup> due = due(open.writer().backups());
        publish(open, due);
        List<VaultBackup> failed;
        try {
            if (!due.isEmpty() || open.areClusterFilesDue()) {
                status = status.with(VaultView.State.BUSY);
            }
            failed = open.copy(due, left -> publish(open, left));
        } catch (IOException e) {
            freeIfFull(open, e, isCheckAsked);
            throw e;
        }
        if (isCheckAsked || open.isCheckDue(open.writer().contents())) {
            check(open, true);
            publish(open, failed);
        }
        status = status.settled(failed.size());
        return failed.isEmpty();
    }

    /** A full disk must still free what has expired. */
    private void freeIfFull(VaultSession open, IOException failure, boolean isCheckAsked) throws IOException {
        if (VaultWriter.isFull(failure)) {
            open.reopen();
            if (isCheckAsked || open.isCheckDue(open.writer().contents())) {
                check(open, true);
                publish(open, due(open.writer().backups()));
            }
        }
    }

    private void check(VaultSession open, boolean mayFree) throws IOException {
        status = status.with(VaultView.State.BUSY);
        // A backup that could not be given its later date must not be deleted at its earlier one.
        Set<ChunkId> spared =
                due(open.writer().backups()).stream().map(VaultBackup::header).collect(Collectors.toSet());
        open.check(mayFree && node.mayExpire().getAsBoolean(), spared);
    }

    private List<VaultBackup> due(Collection<VaultBackup> kept) {
        ClusterState state = node.stateStore().state();
        return VaultRetention.due(
                vault.keep(),
                listed,
                kept,
                backup -> state.holdOn(backup.id(), backup.client()).isPresent(),
                node.clock().instant());
    }

    /** What is due and on no known disk, for when the vault cannot be asked. */
    private List<VaultBackup> missingEverywhere() {
        return due(List.of()).stream()
                .filter(backup -> !status.keeps(backup.id()))
                .toList();
    }

    private void publish(VaultSession open, List<VaultBackup> left) throws IOException {
        VaultContents contents = open.writer().contents();
        rescued = ListedBackups.rescued(
                node.stateStore().state(),
                vault,
                listed,
                open.writer().backups().stream()
                        .filter(backup -> contents.backups().containsKey(backup.id()))
                        .toList());
        status = status.present(vault, contents, open.writer().hasLocks())
                .waitingFor(left.stream()
                        .filter(backup -> !contents.backups().containsKey(backup.id()))
                        .toList());
    }

    private void closeAll() {
        try (VaultMedium _ = medium;
                VaultSession _ = session) {
            medium = null;
            session = null;
        } catch (IOException | RuntimeException e) {
            LOG.debug("Vault {} was not closed: {}", vault.name(), ErrorText.of(e));
        }
    }
}
