package io.holdfast.drill;

import io.holdfast.chunk.ChunkStore.TailEntry;
import io.holdfast.chunk.StoreCatchUpPlan;
import io.holdfast.chunk.folder.FolderChunkStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * How many bytes of frames two stores differ by, read from their own pack indexes and not from what
 * the cluster says. The only place where the drill uses the product's classes beside its commands.
 *
 * @param missingAtFirst frame bytes that the second store holds and the first lacks
 * @param missingAtSecond frame bytes that the first store holds and the second lacks
 */
public record StoreDifference(long missingAtFirst, long missingAtSecond) {
    /** Compares two stores; their folders are read only, and their processes may run or not. */
    public static StoreDifference between(Path first, Path second) throws IOException {
        return between(List.of(first), second);
    }

    /** Compares the combined stores of a pool with another store. */
    static StoreDifference between(List<Path> first, Path second) throws IOException {
        List<TailEntry> ofFirst = new ArrayList<>();
        for (Path member : first) {
            ofFirst.addAll(FolderChunkStore.readInventory(member));
        }
        List<TailEntry> ofSecond = FolderChunkStore.readInventory(second);
        return new StoreDifference(
                StoreCatchUpPlan.of(ofSecond, ofFirst).bytes(),
                StoreCatchUpPlan.of(ofFirst, ofSecond).bytes());
    }
}
