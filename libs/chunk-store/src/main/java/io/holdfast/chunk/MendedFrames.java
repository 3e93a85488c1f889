package io.holdfast.chunk;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * What a store lends to a client's session, where a frame that turns out to be damaged or gone is answered
 * from the other site, and put back: the restore that meets the damage goes on.
 */
public final class MendedFrames extends ClientView.LentOn {
    private final Mender mender;
    private final Mender.Budget budget;

    /** Lends what {@code lent} does; frames that were not here are kept as far as {@code budget} has room. */
    public MendedFrames(ClientView.Frames lent, Mender mender, Mender.Budget budget) {
        super(lent);
        this.mender = mender;
        this.budget = budget;
    }

    @Override
    public byte[] read(ChunkId id) throws IOException {
        try {
            return super.read(id);
        } catch (StoreException.Corrupt | StoreException.Missing damage) {
            return other(id, damage).orElseThrow(() -> damage);
        }
    }

    @Override
    public void ahead(List<ChunkId> ids) {
        try {
            var _ = mender.mend(ids, budget);
        } catch (IOException e) {
            // Each is asked for again when it is read.
        }
    }

    private Optional<byte[]> other(ChunkId id, StoreException damage) {
        try {
            return mender.fetch(id, budget);
        } catch (IOException e) {
            damage.addSuppressed(e);
            return Optional.empty();
        }
    }
}
