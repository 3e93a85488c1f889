package io.holdfast.node.state;

import io.holdfast.common.Retry;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.replication.raft.CommittedWrite;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.SubmitException;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the cluster state through Raft, in this node's current lineage. Blocking; thread-safe. A refused write
 * throws an {@link ApiException} of kind REFUSED or STALE_EPOCH. UNKNOWN is never a refusal: it means that the response was
 * lost.
 */
public final class RaftClusterStateStore implements ClusterStateStore {
    private static final Logger LOG = LoggerFactory.getLogger(RaftClusterStateStore.class);

    private static final Duration ACK_WAIT_SLICE = Duration.ofMillis(20);
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(20);

    private final RaftHost raft;
    private final Supplier<Epoch> epoch;
    private final Consumer<Epoch> higherEpochListener;
    private final SecurityAlarmSink alarms;
    private final MixedVersionGuard versionGuard;
    private volatile UUID lineage;
    private volatile SiteAckProgress ackProgress = SiteAckProgress.NOT_LEADER;
    private volatile ClusterState lastKnownState = ClusterState.empty();

    public RaftClusterStateStore(
            RaftHost raft,
            UUID lineage,
            Supplier<Epoch> epoch,
            Consumer<Epoch> higherEpochListener,
            SecurityAlarmSink alarms,
            MixedVersionGuard versionGuard) {
        this.raft = raft;
        this.lineage = lineage;
        this.epoch = epoch;
        this.higherEpochListener = higherEpochListener;
        this.alarms = alarms;
        this.versionGuard = versionGuard;
    }

    /** The lineage that is written to. */
    @Override
    public UUID lineage() {
        return lineage;
    }

    @Override
    public void useLineage(UUID newLineage) {
        lineage = newLineage;
    }

    public MixedVersionGuard versionGuard() {
        return versionGuard;
    }

    /** Sets the tracker of both sites' acknowledgements for this node's current leadership. */
    public void setAckProgress(SiteAckProgress progress) {
        ackProgress = progress;
    }

    public SiteAckProgress ackProgress() {
        return ackProgress;
    }

    /** Returns the locally applied state, which may be stale. While no lineage is open, returns the last known state. */
    @Override
    public ClusterState state() {
        try {
            ClusterState now = raft.state(lineage);
            if (now.isSeeded()) {
                lastKnownState = now;
            }
        } catch (SubmitException.Unavailable e) {
            LOG.trace("no lineage is open", e);
        }
        return lastKnownState;
    }

    /** Sets the state to return while no lineage is open. */
    public void setLastKnownState(ClusterState known) {
        lastKnownState = known;
    }

    @Override
    public long appliedIndex() {
        try {
            return raft.appliedIndex(lineage);
        } catch (SubmitException.Unavailable e) {
            return -1;
        }
    }

    /** Returns the newest index that is durable at the other site; -1 if none, or if this node is not the leader. */
    public long protectedIndex() {
        return ackProgress.protectedIndex();
    }

    @Override
    public boolean isLeader() {
        return raft.isLeader(lineage);
    }

    /**
     * Writes a command. Within a signed operator request it is written only once, even if the request is repeated at another
     * leader.
     */
    @Override
    public CommittedWrite submit(StateCommand command) {
        return submit(
                command,
                Caller.operation().map(id -> operationIdFor(id, command)).orElseGet(UUID::randomUUID));
    }

    private static UUID operationIdFor(UUID request, StateCommand command) {
        CommandEntry entry = new CommandEntry(request, new Epoch(1, Site.LOCAL), 0, command);
        return UUID.nameUUIDFromBytes(entry.toBytes().toByteArray());
    }

    /** Writes an audit note once per operation, and returns whether this was the first time. */
    public boolean recordIfFirst(StateCommand.AuditNote note, UUID operation) {
        long before = appliedIndex();
        byte[] name = ("first/" + operation).getBytes(StandardCharsets.UTF_8);
        return submit(note, UUID.nameUUIDFromBytes(name)).index() > before;
    }

    /**
     * Writes a command, deduplicated by its operation id.
     *
     * @throws ApiException if it is refused, there is no leader, or the outcome is unknown
     */
    @Override
    public CommittedWrite submit(StateCommand command, UUID operation) {
        return submit(epoch.get(), command, operation);
    }

    private CommittedWrite submit(Epoch proposer, StateCommand command, UUID operation) {
        versionGuard.requireSupported(command);
        try {
            CommittedWrite written = RaftHost.await(raft.submit(lineage, proposer, command, operation));
            if (written.reply() instanceof CommandReply.Refused refused) {
                throw toApiException(refused);
            }
            trackWrite(command, written);
            return written;
        } catch (SubmitException.Unavailable e) {
            throw ApiException.unavailable(
                    "Not written: " + e.getMessage(), "Try again when a leader is elected; see: holdfast status");
        } catch (IOException e) {
            throw ApiException.unknown(
                    "The response was lost, so the write may or may not have succeeded: " + e.getMessage(),
                    "Check the result, then repeat with the same operation id " + operation);
        }
    }

    private void trackWrite(StateCommand command, CommittedWrite written) {
        if (command instanceof StateCommand.JobOpened opened) {
            ackProgress.recordJobIndex(written.lineage(), opened.job().id(), written.index());
        } else if (command instanceof StateCommand.JobEnded ended) {
            ackProgress.recordJobIndex(written.lineage(), ended.job(), written.index());
        }
        if (NEWEST_WRITE.isBound()) {
            NEWEST_WRITE.get().accept(written);
        }
    }

    /**
     * An action's result and the newest log entry that it wrote.
     *
     * @param index that entry's index, or the applied index if nothing was written
     */
    public record WriteResult<T>(T result, UUID lineage, long index) {}

    private static final class Newest {
        private @Nullable CommittedWrite written;

        void accept(CommittedWrite one) {
            CommittedWrite known = written;
            if (known == null || !known.lineage().equals(one.lineage()) || one.index() > known.index()) {
                written = one;
            }
        }
    }

    private static final ScopedValue<Newest> NEWEST_WRITE = ScopedValue.newInstance();

    /** Runs an action on this thread, and returns its result with the newest log entry that it wrote. */
    public <T> WriteResult<T> trackWritesOf(Supplier<T> action) {
        Newest newest = new Newest();
        T result = ScopedValue.where(NEWEST_WRITE, newest).call(action::get);
        CommittedWrite written = newest.written;
        return written == null
                ? new WriteResult<>(result, lineage, appliedIndex())
                : new WriteResult<>(result, written.lineage(), written.index());
    }

    @Override
    public void changeEpoch(StateCommand.EpochChange change, Epoch parent, UUID operation) {
        submit(parent, change, operation);
    }

    private ApiException toApiException(CommandReply.Refused refused) {
        ApiException.Kind kind = switch (refused.code()) {
            case STALE_EPOCH -> ApiException.Kind.STALE_EPOCH;
            case NOT_FOUND -> ApiException.Kind.NOT_FOUND;
            case NOT_SEEDED -> ApiException.Kind.UNAVAILABLE;
            case FUTURE_EPOCH, VERSION_MISMATCH, NAME_TAKEN, CONFLICT, DRAINING, CORRUPT -> ApiException.Kind.REFUSED;
        };
        return new ApiException(
                kind, refused.message(), refused.next(), refused.epoch().toString(), null, null);
    }

    /** Retries an idempotent command until it succeeds, is refused (which is logged), or this node loses leadership. */
    public void submitWhileLeading(StateCommand command, UUID operation) throws InterruptedException {
        while (true) {
            try {
                submit(command, operation);
                return;
            } catch (ApiException e) {
                String name = command.getClass().getSimpleName();
                if (!ApiErrors.isRetryable(e)) {
                    LOG.warn("{} was refused: {}", name, e.getMessage());
                    return;
                }
                if (!isLeader()) {
                    LOG.info("Left to the next leader: {}", name);
                    throw new InterruptedException("not leading");
                }
                Thread.sleep(200);
            }
        }
    }

    /**
     * Retries an idempotent command while a new lineage elects its leader.
     *
     * @throws ApiException if it is refused, or there is no leader within {@link #ELECTION_TIMEOUT}
     */
    @Override
    public void submitAfterElection(StateCommand command, UUID operation) throws InterruptedException {
        Retry retry = Retry.upTo(ELECTION_TIMEOUT, Duration.ofMillis(50));
        while (true) {
            try {
                submit(command, operation);
                return;
            } catch (ApiException e) {
                if (!ApiErrors.isRetryable(e) || !retry.pause()) {
                    throw e;
                }
            }
        }
    }

    /** Waits until an index is durable at the other site. @return false when it took too long */
    @Override
    public boolean awaitProtected(long index, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (protectedIndex() < index) {
            long left = deadline - System.nanoTime();
            if (left < 0) {
                return false;
            }
            // Wait in short slices, because a change of leadership replaces the tracker.
            ackProgress.await(index, Duration.ofNanos(Math.min(left, ACK_WAIT_SLICE.toNanos())));
        }
        return true;
    }

    /**
     * Handles a refusal by a storage or catalog. A higher epoch in it fences this node; an impossible one raises an alarm.
     * Never pass an agent's refusal: agents are not trusted.
     *
     * @param source names the refusing service in the alarm
     */
    public void onRefusal(String source, RemoteException.Refused refusal) {
        Epoch own = epoch.get();
        Epoch seen = refusal.maxEpoch().orElse(null);
        if (seen != null && seen.mayFollow(own)) {
            higherEpochListener.accept(seen);
        } else if (seen != null) {
            alarms.raise(
                    source,
                    SecurityAlarmSink.IMPOSSIBLE_EPOCH,
                    "It says that it has obeyed epoch " + seen + ", here it is " + own);
        }
    }
}
