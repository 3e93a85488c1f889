package io.holdfast.chaos.lifecycle;

import com.google.common.collect.ImmutableSortedSet;
import com.google.common.collect.Sets;
import java.util.Set;

/**
 * The contents of a source, from which {@link SourceKind} derives each byte.
 *
 * @param writes the numbers of its files, rows or blocks
 * @param edition rises when all documents of a folder are rewritten
 */
record Data(Set<Integer> writes, int edition, boolean encrypted) {
    static final Data INITIAL = new Data(Set.of(0), 0, false);

    Data {
        writes = ImmutableSortedSet.copyOf(writes);
    }

    Data with(Set<Integer> more) {
        return new Data(Sets.union(writes, more), edition, encrypted);
    }

    @Override
    public String toString() {
        return (encrypted ? "encrypted " : "") + "writes " + writes + (edition == 0 ? "" : " in edition " + edition);
    }
}
