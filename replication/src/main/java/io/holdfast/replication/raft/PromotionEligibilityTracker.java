package io.holdfast.replication.raft;

import io.holdfast.common.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether a promotion may read this node's Raft storage. A new storage may lack entries that its lost predecessor
 * acknowledged, until a leader counts its acknowledgements or it becomes leader. Until then, the file {@code unadmitted}, created
 * with the {@link RaftHost} folder, exists. Folders of older releases have none. Thread-safe.
 */
public final class PromotionEligibilityTracker {
    private static final Logger LOG = LoggerFactory.getLogger(PromotionEligibilityTracker.class);
    private static final String MARKER_FILE_NAME = "unadmitted";

    private final Path file;
    private volatile boolean admitted;

    private PromotionEligibilityTracker(Path file, boolean admitted) {
        this.file = file;
        this.admitted = admitted;
    }

    /** Reads the status from the folder, whose incarnation must have been read before. */
    public static PromotionEligibilityTracker of(Path folder) {
        Path file = folder.resolve(MARKER_FILE_NAME);
        return new PromotionEligibilityTracker(file, !Files.exists(file));
    }

    /** Marks a folder that is about to become the storage of this incarnation; durable. */
    static void markUnadmitted(Path folder, String incarnation) throws IOException {
        DurableFile.write(folder.resolve(MARKER_FILE_NAME), (incarnation + "\n").getBytes(StandardCharsets.UTF_8));
    }

    /** Whether a promotion may read this storage. */
    public boolean isAdmitted() {
        return admitted;
    }

    /** Durably records that this storage has all acknowledged entries. A failure is logged, and the next call retries. */
    public synchronized void admit() {
        if (admitted) {
            return;
        }
        try {
            Files.deleteIfExists(file);
            DurableFile.syncParent(file);
            admitted = true;
            LOG.info("The Raft storage {} is admitted", file.getParent());
        } catch (IOException e) {
            LOG.warn("The Raft storage {} is not admitted yet", file.getParent(), e);
        }
    }
}
