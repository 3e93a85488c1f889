package io.holdfast.chunk;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * A session's frames with read repair: a damaged or missing one is fetched from the other site and stored again.
 */
public final class ReadRepairFrameSource extends ClientVisibleFrames.ForwardingFrames {
    private final FrameRepairer repairer;
    private final FrameRepairer.Budget budget;

    /** @param budget limits how many fetched frames are stored locally */
    public ReadRepairFrameSource(
            ClientVisibleFrames.Frames delegate, FrameRepairer repairer, FrameRepairer.Budget budget) {
        super(delegate);
        this.repairer = repairer;
        this.budget = budget;
    }

    @Override
    public byte[] read(ChunkId id) throws IOException {
        try {
            return super.read(id);
        } catch (StoreException.Corrupt | StoreException.Missing damage) {
            return fetchRemote(id, damage).orElseThrow(() -> damage);
        }
    }

    @Override
    public void prefetch(List<ChunkId> ids) {
        try {
            var _ = repairer.repair(ids, budget);
        } catch (IOException e) {
            // Each frame is fetched again when it is read.
        }
    }

    private Optional<byte[]> fetchRemote(ChunkId id, StoreException damage) {
        try {
            return repairer.fetch(id, budget);
        } catch (IOException e) {
            damage.addSuppressed(e);
            return Optional.empty();
        }
    }
}
