package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FrameRepairer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/** Reads frames from a vault for a running node, and changes nothing there. For one thread. */
public final class VaultReader implements FrameRepairer.RemoteStore, Closeable {
    private final VaultMedium medium;
    private final VaultIndex index;

    /**
     * Reads the indexes that this node lacks. The caller closes the medium.
     *
     * @param mirrors a folder that no {@link VaultWriter} uses
     */
    public VaultReader(VaultMedium medium, VaultMarker marker, Path mirrors) throws IOException {
        this.medium = medium;
        medium.bind(marker);
        VaultMirror mirror = new VaultMirror(mirrors, marker.id());
        var _ = mirror.update(medium, marker, medium.packs(), Set.of(), Instant.now(), false);
        this.index = new VaultIndex(mirror, _ -> "");
    }

    public boolean holdsAll(List<ChunkId> ids) {
        return ids.stream().allMatch(id -> index.frames.findIntact(id) >= 0);
    }

    @Override
    public void read(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        index.read(medium, ids, sink);
    }

    @Override
    public void close() throws IOException {
        index.close();
    }
}
