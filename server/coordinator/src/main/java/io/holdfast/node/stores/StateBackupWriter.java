package io.holdfast.node.stores;

import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.config.NodeYamlEditor;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.raft.SubmitException;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.LogTail;
import io.holdfast.standard.Epoch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link StateBackupFile} and the keys in this node's store up to date with the cluster state. After a change it writes a full copy,
 * then pauses for one second, or one second per megabyte; this bounds both staleness and disk load. Idle while nothing changes.
 * Thread-safe.
 */
public final class StateBackupWriter implements RaftHostEventListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StateBackupWriter.class);
    private static final Duration MIN_WRITE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(5);
    private static final int MAX_BYTES_PER_MILLI = 1_000;

    private final String node;
    private final Path storeFolder;
    private final StoreKeysWriter keysWriter;
    private final PrivateKey clusterKey;
    private final String settings;
    private final StateSource source;
    private final Supplier<Epoch> promisedEpoch;
    private final InstantSource clock;
    private final SecureRandom random = new SecureRandom();
    private final Semaphore changeSignal = new Semaphore(1);
    private final CountDownLatch closed = new CountDownLatch(1);
    private Optional<Position> storedPosition = Optional.empty();
    private boolean storeChecked;
    private volatile @Nullable ClusterState latestState;
    private volatile List<Fact> facts = List.of();

    /** Where the cluster state comes from. */
    @FunctionalInterface
    public interface StateSource {
        /**
         * Returns this node's state and log.
         *
         * @throws SubmitException.Unavailable while no lineage is open
         */
        LogTail tail() throws IOException;
    }

    /** A position in a lineage's log. */
    private record Position(UUID lineage, long term, long index) {
        static Position of(LogTail tail) {
            return new Position(tail.lineage(), tail.lastTerm(), tail.lastIndex());
        }

        boolean isAtLeast(Position other) {
            return lineage.equals(other.lineage) && (term > other.term || term == other.term && index >= other.index);
        }
    }

    /** For a node with a store; nothing is written before {@link #start}. */
    public StateBackupWriter(NodeConfig config, StateSource source, Supplier<Epoch> promisedEpoch, InstantSource clock)
            throws IOException {
        this.node = config.node();
        this.storeFolder = new NodeStoreBinding(config).storeFolder();
        this.keysWriter = new StoreKeysWriter(storeFolder, config.mbr(), clock);
        this.clusterKey = ClusterFolderLayout.readClusterKey(config.identity());
        this.settings = NodeYamlEditor.portableSettings(InputFiles.readText(config.file()));
        this.source = source;
        this.promisedEpoch = promisedEpoch;
        this.clock = clock;
    }

    /** Starts the writer thread. */
    public void start() {
        Thread.ofVirtual().name("record-copy").start(this::run);
    }

    @Override
    public void applied(UUID lineage, long term, long index, ClusterState state) {
        latestState = state;
        changeSignal.release();
    }

    /** Returns the failure of the last write, if it failed. */
    public List<Fact> facts() {
        return facts;
    }

    private void run() {
        try {
            Duration pause;
            do {
                changeSignal.acquire();
                changeSignal.drainPermits();
                pause = writeCopy();
            } while (!closed.await(pause.toMillis(), TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Writes a copy unless the stored one is at least as new, as it can be while this member catches up.
     *
     * @return the pause before the next write
     */
    synchronized Duration writeCopy() {
        if (closed.getCount() == 0) {
            return Duration.ZERO;
        }
        try {
            LogTail tail = source.tail();
            if (tail.rank().isEmpty()) {
                return MIN_WRITE_INTERVAL;
            }
            int bytes = 0;
            if (loadStoredPosition()
                    .filter(there -> there.isAtLeast(Position.of(tail)))
                    .isEmpty()) {
                bytes = new StateBackupFile(node, clock.instant(), promisedEpoch.get(), settings, tail)
                        .write(storeFolder, clusterKey, random);
                storedPosition = Optional.of(Position.of(tail));
            }
            keysWriter.update(Objects.requireNonNullElseGet(latestState, tail::materialize));
            facts = List.of();
            return Duration.ofMillis(Math.max(MIN_WRITE_INTERVAL.toMillis(), bytes / MAX_BYTES_PER_MILLI));
        } catch (SubmitException.Unavailable e) {
            return MIN_WRITE_INTERVAL; // between lineages; the next one's entries trigger a write
        } catch (IOException | RuntimeException e) {
            if (facts.isEmpty()) {
                LOG.error(
                        "The saved cluster state in {} is not written; it is tried again: {}",
                        storeFolder,
                        e.toString());
            }
            facts = List.of(new Fact.RecordNotCopied(node, ErrorText.of(e)));
            changeSignal.release();
            return RETRY_DELAY;
        }
    }

    /**
     * Returns the stored copy's position. If no copy is readable, renames them: they may be all that is left of another
     * cluster.
     */
    private Optional<Position> loadStoredPosition() throws IOException {
        if (!storeChecked) {
            storedPosition =
                    StateBackupFile.read(storeFolder, clusterKey, LOG::warn).map(copy -> Position.of(copy.tail()));
            for (Path file : StateBackupFile.files(storeFolder)) {
                if (storedPosition.isEmpty() && Files.exists(file)) {
                    Files.move(file, Path.of(file + ".unread-" + clock.millis()));
                }
            }
            storeChecked = true;
        }
        return storedPosition;
    }

    /** Writes a final copy if anything has changed, and stops. */
    @Override
    public synchronized void close() {
        var _ = writeCopy();
        closed.countDown();
        changeSignal.release();
    }
}
