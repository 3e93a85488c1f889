package io.holdfast.agent.disk;

import com.google.common.io.MoreFiles;
import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;

/**
 * What a {@link GuestFollower} tells other jobs, also across a restart: that it is at work, and which piece has its newest state.
 * The file is not synced, since its loss costs only a longer read.
 *
 * @param home the agent's folder
 */
record FollowedGuest(Path home, String uuid) {
    /** After this time without a continuous job, a backup removes its checkpoints. */
    private static final Duration MAX_PAUSE = Duration.ofHours(12);

    boolean isRecent() throws IOException {
        return Files.exists(file())
                && Files.getLastModifiedTime(file())
                        .toInstant()
                        .isAfter(InstantSource.system().instant().minus(MAX_PAUSE));
    }

    void touch() throws IOException {
        MoreFiles.createParentDirectories(file());
        MoreFiles.touch(file());
    }

    Optional<ChunkId> newestPiece() throws IOException {
        return Files.exists(file())
                ? Optional.of(Files.readAllBytes(file()))
                        .filter(id -> id.length == ChunkId.BYTES)
                        .map(ChunkId::of)
                : Optional.empty();
    }

    void setNewestPiece(ChunkId piece) throws IOException {
        Files.write(file(), piece.bytes(), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    private Path file() {
        return home.resolve("guests").resolve(Sha256.hex(uuid) + ".followed");
    }
}
