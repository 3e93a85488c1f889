package io.holdfast.node.config;

import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.folder.LegacyStoreDetector;
import io.holdfast.common.DurableFile;
import io.holdfast.common.config.ConfigException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * Binds a node to its chunk store. The store's id is kept outside its folder, in {@code store-incarnation}. Otherwise an unmounted
 * disk would look like an empty folder, and a new store would be created on the system disk.
 */
public final class NodeStoreBinding {
    private static final int MAX_BYTES = 64;

    private final NodeConfig config;
    private final Path folder;
    private final Path file;

    public NodeStoreBinding(NodeConfig config) {
        this.config = config;
        this.folder = config.data().resolve("store");
        this.file = config.data().resolve("store-incarnation");
    }

    public Path folder() {
        return folder;
    }

    /**
     * Checks that the bound store is present, unless none was ever created. Changes nothing.
     *
     * @throws ConfigException if the store is missing or a different one is there
     */
    public void requirePresent() throws IOException, ConfigException {
        LegacyStoreDetector.refuse(folder);
        Optional<UUID> own = config.is(NodeConfig.STORAGE) ? incarnation() : Optional.empty();
        if (own.isEmpty()) {
            return;
        }
        Optional<UUID> found = FolderChunkStore.findIncarnation(folder);
        if (!found.equals(own)) {
            throw new ConfigException(
                    """
                    Chunk store %s of node %s is not at %s: %s is there.
                    Mount its disk, and start the node again. Only if it is lost for good, go on without it: \
                    holdfast server --config %s --new-store %s
                    Or, before systemd starts it: holdfast storage give-up %s --config %s\
                    """
                            .formatted(
                                    own.get(),
                                    config.node(),
                                    folder,
                                    found.map(other -> "store " + other).orElse("no store"),
                                    config.file(),
                                    own.get(),
                                    own.get(),
                                    config.file()));
        }
    }

    /**
     * Unbinds a lost store, so that the next start creates a new one or adopts the one present. Does nothing if another store
     * is already bound.
     *
     * @throws ConfigException if the store is still present
     */
    public void giveUp(UUID lost) throws IOException, ConfigException {
        if (!incarnation().equals(Optional.of(lost))) {
            return;
        }
        if (FolderChunkStore.findIncarnation(folder).equals(Optional.of(lost))) {
            throw new ConfigException(
                    """
                    Chunk store %s is not lost: it is at %s.
                    Start the node without --new-store, or move that folder away first.\
                    """
                            .formatted(lost, folder));
        }
        Files.delete(file);
        DurableFile.syncParent(file);
    }

    /** Durably binds the node to this store. */
    public void remember(UUID incarnation) throws IOException, ConfigException {
        if (!incarnation().equals(Optional.of(incarnation))) {
            DurableFile.write(file, (incarnation + "\n").getBytes(StandardCharsets.US_ASCII));
        }
    }

    private Optional<UUID> incarnation() throws IOException, ConfigException {
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        String text =
                Files.size(file) > MAX_BYTES
                        ? "more than " + MAX_BYTES + " bytes"
                        : Files.readString(file, StandardCharsets.ISO_8859_1).strip();
        try {
            return Optional.of(UUID.fromString(text));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(
                    """
                    %s does not say which chunk store belongs to node %s: expected a UUID, found '%s'.
                    Where the right store is at %s, delete the file: it is written again.\
                    """
                            .formatted(file, config.node(), text, folder));
        }
    }
}
