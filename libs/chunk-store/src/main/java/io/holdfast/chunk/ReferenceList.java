package io.holdfast.chunk;

import java.io.IOException;
import java.util.AbstractList;
import java.util.List;
import java.util.Optional;
import java.util.RandomAccess;

/** An immutable list of references, read in place to avoid one object per element. */
abstract class ReferenceList extends AbstractList<Reference> implements RandomAccess {
    /** References that determine the whole list, and are known without fetching. */
    List<Reference> roots() {
        return this;
    }

    /** See {@link ManifestEntry#locate}. */
    abstract Optional<ChunkPosition> locate(long dataOffset) throws IOException;
}
