package io.holdfast.chunk;

/** At whose cost a store takes frames that it fetches for a client: they take its room as if it had sent them. */
public interface Payer {
    /** Where no client is known: it leaves what each one must. */
    Payer ANYBODY =
            new Payer() {
                @Override
                public boolean hasRoom(ChunkStore.Usage usage) {
                    return usage.freeBytes() > usage.reservedBytes() && usage.freeFrames() > 0;
                }

                @Override
                public void sent(int frames, long bytes) {}
            };

    /** Whether a store may take another frame for it. Whatever the size: else a client would see by a large one whether it had to be fetched. */
    boolean hasRoom(ChunkStore.Usage usage);

    /** Counts frames, and their bytes. */
    void sent(int frames, long bytes);
}
