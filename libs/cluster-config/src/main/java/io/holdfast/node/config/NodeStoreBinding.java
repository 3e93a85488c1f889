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
    private final Path storeFolder;
    private final Path bindingFile;

    public NodeStoreBinding(NodeConfig config) {
        this.config = config;
        this.storeFolder = config.data().resolve("store");
        this.bindingFile = config.data().resolve("store-incarnation");
    }

    public Path storeFolder() {
        return storeFolder;
    }

    /**
     * Checks that the bound store is present, unless none was ever created. Changes nothing.
     *
     * @throws ConfigException if the store is missing or a different one is there
     */
    public void requirePresent() throws IOException, ConfigException {
        LegacyStoreDetector.requireNotLegacy(storeFolder);
        Optional<UUID> bound = config.hasRole(NodeConfig.STORAGE_ROLE) ? boundStoreId() : Optional.empty();
        if (bound.isEmpty()) {
            return;
        }
        Optional<UUID> found = FolderChunkStore.findIncarnation(storeFolder);
        if (!found.equals(bound)) {
            throw new ConfigException("""
                    Chunk store %s of node %s is not at %s: %s is there.
                    Mount its disk, and start the node again. Only if it is lost for good, go on without it: \
                    holdfast server --config %s --new-store %s
                    Or, before systemd starts it: holdfast storage give-up %s --config %s\
                    """.formatted(
                            bound.get(),
                            config.node(),
                            storeFolder,
                            found.map(other -> "store " + other).orElse("no store"),
                            config.file(),
                            bound.get(),
                            bound.get(),
                            config.file()));
        }
    }

    /**
     * Unbinds a lost store, so that the next start creates a new one or adopts the one present. Does nothing if another store
     * is already bound.
     *
     * @throws ConfigException if the store is still present
     */
    public void unbindLost(UUID lost) throws IOException, ConfigException {
        if (!boundStoreId().equals(Optional.of(lost))) {
            return;
        }
        if (FolderChunkStore.findIncarnation(storeFolder).equals(Optional.of(lost))) {
            throw new ConfigException("""
                    Chunk store %s is not lost: it is at %s.
                    Start the node without --new-store, or move that folder away first.\
                    """.formatted(lost, storeFolder));
        }
        Files.delete(bindingFile);
        DurableFile.syncParent(bindingFile);
    }

    /** Durably binds the node to this store. */
    public void bind(UUID storeId) throws IOException, ConfigException {
        if (!boundStoreId().equals(Optional.of(storeId))) {
            DurableFile.write(bindingFile, (storeId + "\n").getBytes(StandardCharsets.US_ASCII));
        }
    }

    private Optional<UUID> boundStoreId() throws IOException, ConfigException {
        if (Files.notExists(bindingFile)) {
            return Optional.empty();
        }
        String text = Files.size(bindingFile) > MAX_BYTES
                ? "more than " + MAX_BYTES + " bytes"
                : Files.readString(bindingFile, StandardCharsets.ISO_8859_1).strip();
        try {
            return Optional.of(UUID.fromString(text));
        } catch (IllegalArgumentException e) {
            throw new ConfigException("""
                    %s does not say which chunk store belongs to node %s: expected a UUID, found '%s'.
                    Where the right store is at %s, delete the file: it is written again.\
                    """.formatted(bindingFile, config.node(), text, storeFolder));
        }
    }
}
