package io.holdfast.replication.pool;

import com.google.common.collect.Sets;
import io.holdfast.agent.DurableFile;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.CollectedStore;
import io.holdfast.chunk.LogPosition;
import io.holdfast.standard.PoolResource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that says of which pieces a member had its share after its last pass: a position of its log, and then each piece before it
 * of which it had not. After a start, {@link Arrivals} would else let backups build on the rest. Thread-safe.
 */
final class LevelMark {
    private static final Logger LOG = LoggerFactory.getLogger(Leveller.class);

    private final Path folder;
    private final Path file;
    private final CollectedStore store;
    private LogPosition through = LogPosition.START;
    private Set<ChunkId> skipped = Set.of();
    private boolean recalled;

    /** Of one incarnation of a store; nothing is read or written yet. */
    LevelMark(Path folder, CollectedStore store) {
        this.folder = folder;
        this.file = folder.resolve("level-" + store.incarnation());
        this.store = store;
    }

    /**
     * Tells the pieces of which it may lack its share; once.
     *
     * @param pooled false for a last member: what has come since its last pass, it has proved alone
     */
    synchronized void recall(boolean pooled, Consumer<ChunkId> doubted) {
        if (recalled) {
            return;
        }
        if (Files.exists(file)) {
            load();
        } else if (pooled) {
            save(store.durableEnd(), Set.of()); // all that it has, it had as a single store
        } else {
            return;
        }
        skipped.forEach(doubted);
        try {
            if (pooled) {
                store.pieces(through, Integer.MAX_VALUE)
                        .forEach(piece -> doubted.accept(piece.id()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
        recalled = true;
    }

    private void load() {
        try {
            List<String> lines = Files.readAllLines(file, StandardCharsets.ISO_8859_1);
            String[] at = lines.stream().findFirst().orElse("").split(":", -1);
            skipped = lines.stream().skip(1).map(ChunkId::parse).collect(Collectors.toSet());
            if (at.length == 2) {
                through = new LogPosition(Long.parseLong(at[0]), Long.parseLong(at[1]));
            }
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn(
                    "File {} cannot be read, so backups build on no piece here until it was looked at: {}",
                    file,
                    e.getMessage());
        }
    }

    /** Notes a pass. One for the next map says nothing good of the share that senders go by. */
    synchronized void note(PoolResource pool, Found found) {
        boolean moving = pool.next().isPresent();
        LogPosition at = moving ? through : found.through();
        Set<ChunkId> lacking = moving ? Sets.union(skipped, found.skipped()) : found.skipped();
        if (found.problem().isEmpty() && !(at.equals(through) && lacking.equals(skipped))) {
            save(at, Set.copyOf(lacking));
        }
    }

    /** A full disk must not stop a pass: the mark before it stays. */
    private void save(LogPosition at, Set<ChunkId> lacking) {
        through = at;
        skipped = lacking;
        StringBuilder text = new StringBuilder().append(at).append('\n');
        lacking.forEach(piece -> text.append(piece).append('\n'));
        try {
            Files.createDirectories(folder);
            DurableFile.write(file, text.toString().getBytes(StandardCharsets.ISO_8859_1));
        } catch (IOException e) {
            LOG.warn("File {} cannot be written: {}", file, e.getMessage());
        }
    }
}
