package io.holdfast.chunk;

import java.io.IOException;
import java.util.AbstractList;
import java.util.List;
import java.util.Optional;

/** An immutable list of references that is read as it is walked, and that a {@link ManifestEntry} therefore does not copy. */
public abstract class ReferenceList extends AbstractList<Reference> {
    protected ReferenceList() {}

    /** References that determine the whole list, and are known without fetching. */
    List<Reference> roots() {
        return this;
    }

    /** See {@link ManifestEntry#locate}. */
    Optional<ChunkPosition> locate(long dataOffset) throws IOException {
        return ChunkPosition.FIRST.advanceTo(dataOffset, ManifestWriter.chunkLengths(this));
    }
}
