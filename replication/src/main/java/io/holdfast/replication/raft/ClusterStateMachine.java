package io.holdfast.replication.raft;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.LogEntryResult;
import io.holdfast.replication.state.ReplyCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/**
 * The Ratis state machine for {@link ClusterState}, one per lineage. Apply, snapshot and reload run on the updater thread of Ratis;
 * the view may be read from any thread.
 *
 * <p>Ratis logs and skips an apply that fails in its future, and keeps a process alive whose group
 * has closed itself. Neither may happen here: both are fatal ({@link RaftHost}).
 */
final class ClusterStateMachine extends BaseStateMachine {
    /** Ratis refuses larger entries: its appender's buffer is 4 MiB. */
    static final int MAX_ENTRY_BYTES = 3 << 20;

    /** A state, with the term and index of its last applied entry. */
    record View(ClusterState state, long term, long index) {
        static final View EMPTY = new View(ClusterState.empty(), 0, RaftLog.INVALID_LOG_INDEX);
    }

    private final UUID lineage;
    private final RaftHost host;
    private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();

    /** Held while the view is changed and the host is notified, which keeps notifications in order. */
    private final Object lock = new Object();

    /** The state that Ratis has applied since startup. Written only by its updater thread. */
    private volatile View applied = View.EMPTY;

    /** The newer of {@code applied} and the state applied before startup. Written under {@code lock}. */
    private volatile View view = View.EMPTY;

    private volatile Optional<ClusterState> expectedSeed = Optional.empty();
    private volatile @Nullable AppliedIndexFile appliedIndexFile;
    private volatile @Nullable Path logFolder;
    private @Nullable Path syncedSegment;

    ClusterStateMachine(UUID lineage, RaftHost host) {
        this.lineage = lineage;
        this.host = host;
    }

    View view() {
        return view;
    }

    /** Sets the state that this lineage's seed is expected to contain, which saves parsing the seed. */
    void setExpectedSeed(Optional<ClusterState> known) {
        expectedSeed = known;
    }

    /** Returns the last entry applied before startup, if it is beyond the snapshot. */
    Optional<TermIndex> appliedBeforeStartup() throws IOException {
        AppliedIndexFile known = appliedIndexFile;
        return known == null ? Optional.empty() : known.read().filter(m -> m.getIndex() > view.index());
    }

    /**
     * Publishes the state applied before startup, even without a leader. Ratis reapplies those entries once it knows the commit
     * index; the view stays unchanged until it has caught up.
     */
    void publish(View before) {
        synchronized (lock) {
            if (before.index() > view.index()) {
                view = before;
                host.onApplied(lineage, before);
            }
        }
    }

    // Lifecycle

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage raftStorage) throws IOException {
        super.initialize(server, groupId, raftStorage);
        logFolder = raftStorage.getStorageDir().getCurrentDir().toPath();
        appliedIndexFile = AppliedIndexFile.open(
                raftStorage.getStorageDir().getRoot().toPath().resolve("applied"));
        getLifeCycle()
                .startAndTransition(
                        () -> {
                            storage.init(raftStorage);
                            loadSnapshot();
                        },
                        IOException.class);
    }

    @Override
    public void pause() {
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    @Override
    public void reinitialize() throws IOException {
        loadSnapshot();
        if (getLifeCycleState() == LifeCycle.State.PAUSED) {
            getLifeCycle().transition(LifeCycle.State.STARTING);
            getLifeCycle().transition(LifeCycle.State.RUNNING);
        }
        View v = view;
        host.onApplied(lineage, v);
    }

    private void loadSnapshot() throws IOException {
        SingleFileSnapshotInfo latest = storage.loadLatestSnapshot();
        if (latest == null) {
            return;
        }
        SnapshotFile.Content content = SnapshotFile.read(latest.getFile().getPath());
        if (content.index() < applied.index()) {
            throw new IOException("Snapshot %s is older than the state in memory, %s"
                    .formatted(latest.getFile().getPath(), applied.index()));
        }
        applied = new View(content.state(), content.term(), content.index());
        synchronized (lock) {
            if (applied.index() > view.index()) {
                view = applied;
            }
        }
        setLastAppliedTermIndex(TermIndex.valueOf(content.term(), content.index()));
    }

    @Override
    public void close() throws IOException {
        AppliedIndexFile open = appliedIndexFile;
        if (open != null) {
            open.close();
        }
        host.onDivisionClosed(lineage);
    }

    @Override
    public SimpleStateMachineStorage getStateMachineStorage() {
        return storage;
    }

    // Writes

    /** Stamps the entry with the leader's time, before the leader appends it. */
    @Override
    public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
        try {
            CommandEntry entry =
                    CommandEntry.parse(fromRatis(request.getMessage().getContent()));
            ByteString stamped = entry.withTime(host.nowMicros()).toBytes();
            if (stamped.size() > MAX_ENTRY_BYTES) {
                throw new IllegalArgumentException("Refused a command of %s bytes; at most %s fit into an entry."
                        .formatted(stamped.size(), MAX_ENTRY_BYTES));
            }
            return TransactionContext.newBuilder()
                    .setStateMachine(this)
                    .setClientRequest(request)
                    .setLogData(toRatis(stamped))
                    .build();
        } catch (RuntimeException e) {
            return TransactionContext.newBuilder()
                    .setStateMachine(this)
                    .setClientRequest(request)
                    .build()
                    .setException(e);
        }
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        RaftProtos.LogEntryProto logged = transaction.getLogEntry();
        try {
            CommandEntry entry = CommandEntry.parse(
                    fromRatis(logged.getStateMachineLogEntry().getLogData()));
            LogEntryResult done = applied.state().apply(entry, logged.getIndex(), expectedSeed);
            boolean isNew = advance(done.state(), logged.getTerm(), logged.getIndex());
            if (isNew && !done.events().isEmpty()) {
                host.onChanged(lineage, done.state(), entry.timeMicros(), done.events());
            }
            return CompletableFuture.completedFuture(Message.valueOf(toRatis(
                    ReplyCodec.toBytes(new ReplyCodec.WriteReply(done.reply(), done.firstIndex(), logged.getTerm())))));
        } catch (RuntimeException e) {
            host.reportFatal(
                    "Entry %s:%s of lineage %s cannot be applied: %s"
                            .formatted(logged.getTerm(), logged.getIndex(), lineage, e.getMessage()),
                    e);
            throw e; // stops the updater: nothing after this entry is applied
        }
    }

    /** Raft's internal entries also advance the applied index. */
    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        boolean _ = advance(applied.state(), term, index);
    }

    /** @return false if the view already included this entry */
    private boolean advance(ClusterState state, long term, long index) {
        View next = new View(state, term, index);
        applied = next;
        updateLastAppliedTermIndex(term, index);
        synchronized (lock) {
            if (index <= view.index()) {
                return false;
            }
            view = next;
            AppliedIndexFile open = appliedIndexFile;
            if (open != null) {
                open.write(term, index);
            }
            host.onApplied(lineage, next);
            return true;
        }
    }

    // Reads

    /** Returns an empty reply, which serves as a barrier: the caller then reads the view. */
    @Override
    public CompletableFuture<Message> query(Message request) {
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    // Storage

    @Override
    public long takeSnapshot() throws IOException {
        View v = applied;
        if (v.index() < 0) {
            return RaftLog.INVALID_LOG_INDEX;
        }
        Path file = storage.getSnapshotFile(v.term(), v.index()).toPath();
        SnapshotFile.write(file, new SnapshotFile.Content(v.state(), v.term(), v.index()));
        MD5Hash md5 = MD5FileUtil.computeAndSaveMd5ForFile(file.toFile());
        DurableFile.syncParent(file);
        storage.updateLatestSnapshot(new SingleFileSnapshotInfo(new FileInfo(file, md5), v.term(), v.index()));
        return v.index();
    }

    /**
     * Called by the log's worker before each fsync of the log, hence before anything in it is
     * acknowledged. Ratis never makes the names of its files durable, so a
     * new segment's name is made durable here. Runs on that worker's thread only.
     */
    @Override
    public CompletableFuture<Void> flush(long index) {
        Path folder = logFolder;
        if (folder == null || syncedSegment != null && Files.exists(syncedSegment)) {
            return CompletableFuture.completedFuture(null);
        }
        try (Stream<Path> files = Files.list(folder)) {
            syncedSegment = files.filter(f -> f.getFileName().toString().startsWith("log_inprogress"))
                    .findFirst()
                    .orElse(null);
            DurableFile.syncFolder(folder);
            return CompletableFuture.completedFuture(null);
        } catch (IOException e) {
            host.reportFatal("The folder " + folder + " cannot be made durable: " + ErrorText.of(e), e);
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Makes the directory entry of the term-and-vote file durable, as soon as Ratis reports a change. */
    private void syncMetadata() {
        Path folder = logFolder;
        if (folder != null && Files.isDirectory(folder)) {
            try {
                DurableFile.syncFolder(folder);
            } catch (IOException e) {
                host.reportFatal("The folder " + folder + " cannot be made durable: " + ErrorText.of(e), e);
            }
        }
    }

    // Events

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId member, @Nullable RaftPeerId leader) {
        syncMetadata();
        host.onLeaderChanged(lineage, Optional.ofNullable(leader).map(RatisNode::nodeOf));
    }

    @Override
    public void notifyLeaderReady() {
        host.onLeaderReady(lineage);
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        host.onNotLeader(lineage);
    }

    @Override
    public void notifyExtendedNoLeader(RaftProtos.RoleInfoProto role) {
        host.onNoLeader(lineage);
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftProtos.RaftConfigurationProto configuration) {
        host.onMembersChanged(lineage);
    }

    @Override
    public void notifyLogFailed(Throwable cause, RaftProtos.@Nullable LogEntryProto entry) {
        host.reportFatal(
                "The Raft log of lineage %s failed: %s. Free space, or replace the disk, then start this node again."
                        .formatted(lineage, cause.getMessage()),
                cause);
    }

    @Override
    public void notifyServerShutdown(RaftProtos.RoleInfoProto role, boolean allServer) {
        host.onDivisionClosed(lineage);
    }

    static ByteString fromRatis(org.apache.ratis.thirdparty.com.google.protobuf.ByteString bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes.asReadOnlyByteBuffer());
    }

    static org.apache.ratis.thirdparty.com.google.protobuf.ByteString toRatis(ByteString bytes) {
        return org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations.unsafeWrap(
                bytes.asReadOnlyByteBuffer());
    }
}
