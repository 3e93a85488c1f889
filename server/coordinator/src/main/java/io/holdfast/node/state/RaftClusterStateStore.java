package io.holdfast.node.state;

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
 * Reads and writes the cluster state through Raft, in this node's current lineage. Blocking; thread-safe. A refusal of the state
 * machine is an {@link ApiException} of kind REFUSED or STALE_EPOCH, a lost answer one of kind UNKNOWN: those two never mix.
 */
public final class RaftClusterStateStore implements ClusterStateStore {
    private static final Logger LOG = LoggerFactory.getLogger(RaftClusterStateStore.class);

    private static final Duration WHILE = Duration.ofMillis(20);
    private static final Duration ELECTION_LIMIT = Duration.ofSeconds(20);

    private final RaftHost raft;
    private final Supplier<Epoch> epoch;
    private final Consumer<Epoch> higherEpoch;
    private final SecurityAlarmSink alarms;
    private final MixedVersionGuard oldNodes;
    private volatile UUID lineage;
    private volatile SiteAckProgress acknowledged = SiteAckProgress.NOTHING;
    private volatile ClusterState last = ClusterState.empty();

    public RaftClusterStateStore(
            RaftHost raft,
            UUID lineage,
            Supplier<Epoch> epoch,
            Consumer<Epoch> higherEpoch,
            SecurityAlarmSink alarms,
            MixedVersionGuard oldNodes) {
        this.raft = raft;
        this.lineage = lineage;
        this.epoch = epoch;
        this.higherEpoch = higherEpoch;
        this.alarms = alarms;
        this.oldNodes = oldNodes;
    }

    /** The lineage that is written to. */
    @Override
    public UUID lineage() {
        return lineage;
    }

    @Override
    public void use(UUID newLineage) {
        lineage = newLineage;
    }

    /** The nodes that can keep a command from being written. */
    public MixedVersionGuard oldNodes() {
        return oldNodes;
    }

    /** What both sites have of this log, while this node leads it. */
    public void acknowledged(SiteAckProgress now) {
        acknowledged = now;
    }

    public SiteAckProgress acknowledged() {
        return acknowledged;
    }

    /**
     * What is applied here, however old. While no lineage is open (it was left, the next one is not
     * joined yet) what was known last.
     */
    @Override
    public ClusterState state() {
        try {
            ClusterState now = raft.state(lineage);
            if (now.isSeeded()) {
                last = now;
            }
        } catch (SubmitException.Unavailable e) {
            LOG.trace("no lineage is open", e);
        }
        return last;
    }

    /** What is known while no lineage is open: the state of the lineage that was left. */
    public void remember(ClusterState known) {
        last = known;
    }

    @Override
    public long appliedIndex() {
        try {
            return raft.appliedIndex(lineage);
        } catch (SubmitException.Unavailable e) {
            return -1;
        }
    }

    /** Newest index that is durable at the other site; -1 when none, or when this node leads not. */
    public long protectedIndex() {
        return acknowledged.protectedIndex();
    }

    @Override
    public boolean leads() {
        return raft.isLeader(lineage);
    }

    /**
     * Writes once what an operator has signed, however often and to whichever leader the request comes;
     * anything else, each time.
     */
    @Override
    public CommittedWrite submit(StateCommand command) {
        return submit(
                command,
                Caller.operation().map(id -> onceFor(id, command)).orElseGet(UUID::randomUUID));
    }

    private static UUID onceFor(UUID request, StateCommand command) {
        CommandEntry entry = new CommandEntry(request, new Epoch(1, Site.LOCAL), 0, command);
        return UUID.nameUUIDFromBytes(entry.toBytes().toByteArray());
    }

    /** Writes a note, and says whether the operation that it is about was new to the cluster state. */
    public boolean isFirst(StateCommand.AuditNote note, UUID operation) {
        long before = appliedIndex();
        byte[] name = ("first/" + operation).getBytes(StandardCharsets.UTF_8);
        return submit(note, UUID.nameUUIDFromBytes(name)).index() > before;
    }

    /** Writes. @throws ApiException as the class comment says */
    @Override
    public CommittedWrite submit(StateCommand command, UUID operation) {
        return submit(epoch.get(), command, operation);
    }

    private CommittedWrite submit(Epoch proposer, StateCommand command, UUID operation) {
        oldNodes.requireKnown(command);
        try {
            CommittedWrite written =
                    RaftHost.await(raft.submit(lineage, proposer, command, operation));
            if (written.reply() instanceof CommandReply.Refused refused) {
                throw refused(refused);
            }
            note(command, written);
            return written;
        } catch (SubmitException.Unavailable e) {
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "Not written: " + e.getMessage(),
                    "Try again when a leader is elected; see: holdfast status");
        } catch (IOException e) {
            throw new ApiException(
                    ApiException.Kind.UNKNOWN,
                    "The response was lost, so the write may or may not have succeeded: "
                            + e.getMessage(),
                    "Check the result, then repeat with the same operation id " + operation);
        }
    }

    private void note(StateCommand command, CommittedWrite written) {
        if (command instanceof StateCommand.JobOpened opened) {
            acknowledged.recorded(written.lineage(), opened.job().id(), written.index());
        } else if (command instanceof StateCommand.JobEnded ended) {
            acknowledged.recorded(written.lineage(), ended.job(), written.index());
        }
        if (NEWEST.isBound()) {
            NEWEST.get().accept(written);
        }
    }

    /**
     * What somebody did, and the newest entry that it wrote.
     *
     * @param index of that entry; where nothing was written, the newest that is applied here
     */
    public record WriteResult<T>(T result, UUID lineage, long index) {}

    private static final class Newest {
        private @Nullable CommittedWrite written;

        void accept(CommittedWrite one) {
            CommittedWrite known = written;
            if (known == null
                    || !known.lineage().equals(one.lineage())
                    || one.index() > known.index()) {
                written = one;
            }
        }
    }

    private static final ScopedValue<Newest> NEWEST = ScopedValue.newInstance();

    /** Does something in this thread, and says which entry has it all. */
    public <T> WriteResult<T> noting(Supplier<T> what) {
        Newest newest = new Newest();
        T result = ScopedValue.where(NEWEST, newest).call(what::get);
        CommittedWrite written = newest.written;
        return written == null
                ? new WriteResult<>(result, lineage, appliedIndex())
                : new WriteResult<>(result, written.lineage(), written.index());
    }

    @Override
    public void changeEpoch(StateCommand.EpochChange change, Epoch parent, UUID operation) {
        submit(parent, change, operation);
    }

    private ApiException refused(CommandReply.Refused refused) {
        ApiException.Kind kind =
                switch (refused.code()) {
                    case STALE_EPOCH -> ApiException.Kind.STALE_EPOCH;
                    case NOT_FOUND -> ApiException.Kind.NOT_FOUND;
                    case NOT_SEEDED -> ApiException.Kind.UNAVAILABLE;
                    case FUTURE_EPOCH, VERSION_MISMATCH, NAME_TAKEN, CONFLICT, DRAINING, CORRUPT ->
                            ApiException.Kind.REFUSED;
                };
        return new ApiException(
                kind, refused.message(), refused.next(), refused.epoch().toString(), null, null);
    }

    /** Writes an idempotent command, repeatedly, until it is done, it is refused (logged), or this node leads no more. */
    public void submitWhileLeading(StateCommand command, UUID operation)
            throws InterruptedException {
        while (true) {
            try {
                submit(command, operation);
                return;
            } catch (ApiException e) {
                switch (e.kind()) {
                    case UNKNOWN, UNAVAILABLE -> {
                        if (!leads()) {
                            LOG.info(
                                    "Left to the next leader: {}",
                                    command.getClass().getSimpleName());
                            throw new InterruptedException("not leading");
                        }
                        Thread.sleep(200);
                    }
                    case REFUSED, STALE_EPOCH, NOT_FOUND, USAGE, FAILED -> {
                        LOG.warn(
                                "{} was refused: {}",
                                command.getClass().getSimpleName(),
                                e.getMessage());
                        return;
                    }
                }
            }
        }
    }

    /**
     * Writes an idempotent command into a lineage that is just electing its leader.
     *
     * @throws ApiException when it was refused, or nobody led for {@link #ELECTION_LIMIT}
     */
    @Override
    public void submitOnceLed(StateCommand command, UUID operation) throws InterruptedException {
        long deadline = System.nanoTime() + ELECTION_LIMIT.toNanos();
        while (true) {
            try {
                submit(command, operation);
                return;
            } catch (ApiException e) {
                boolean later =
                        e.kind() == ApiException.Kind.UNAVAILABLE
                                || e.kind() == ApiException.Kind.UNKNOWN;
                if (!later || System.nanoTime() > deadline) {
                    throw e;
                }
                Thread.sleep(50);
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
            // A while at a time: another leadership has another book.
            acknowledged.await(index, Duration.ofNanos(Math.min(left, WHILE.toNanos())));
        }
        return true;
    }

    /**
     * A storage or a catalog has refused something. When it has accepted a higher epoch, this node must not act any more; one that
     * cannot be is an alarm. Agents are not believed: never pass on what they say.
     *
     * @param who refused, for the alarm
     */
    public void refusedBy(String who, RemoteException.Refused refusal) {
        Epoch own = epoch.get();
        refusal.maxEpoch()
                .ifPresent(seen -> {
                    if (seen.mayFollow(own)) {
                        higherEpoch.accept(seen);
                    } else {
                        alarms.raise(
                                who,
                                SecurityAlarmSink.IMPOSSIBLE_EPOCH,
                                "It says that it has obeyed epoch " + seen + ", here it is " + own);
                    }
                });
    }
}
