package io.holdfast.agent.config;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.DurableFile;
import io.holdfast.common.InputFiles;
import io.holdfast.standard.FormatException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The file {@code client-keys} in an agent's identity folder: the secrets that its backups are sealed with.
 * It is written when the client is added, for the client's own agent and for its stand-in at DR, and when the
 * client moves to another dedup domain. Only the agent may read it. Servers never have it.
 */
public final class ClientKeysFile {
    private static final String FILE_NAME = "client-keys";
    private static final int MAX_BYTES = 1 << 17;

    private ClientKeysFile() {}

    /** @throws IOException with a one-line message if the file is missing or damaged */
    public static ClientKeys load(Path identityDir) throws IOException {
        Path file = identityDir.resolve(FILE_NAME);
        byte[] bytes;
        try {
            if (Files.size(file) > MAX_BYTES) {
                throw new IOException("file " + file + " is not a client key file: it is too long");
            }
            bytes = InputFiles.read(file);
        } catch (NoSuchFileException e) {
            throw new IOException(
                    "file %s is missing: without the client's keys this agent can neither back up nor restore. Copy it from the client's other agent, or add the client again"
                            .formatted(file),
                    e);
        }
        try {
            return ClientKeys.parse(bytes);
        } catch (FormatException e) {
            throw new IOException("file " + file + " is damaged: " + e.getMessage(), e);
        } finally {
            Arrays.fill(bytes, (byte) 0);
        }
    }

    /** Durably writes the keys to a file that only its owner can read. */
    public static void save(ClientKeys keys, Path identityDir) throws IOException {
        byte[] bytes = keys.encoded();
        try {
            DurableFile.writePrivate(identityDir.resolve(FILE_NAME), bytes);
        } finally {
            Arrays.fill(bytes, (byte) 0);
        }
    }
}
