package io.holdfast.node.api;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The response to a write: its result and protection level. The level applies to this log entry, not to the cluster as a whole.
 *
 * @param level PROTECTED or UNPROTECTED
 * @param rpoAtRisk when UNPROTECTED: what is at this site only
 * @param epoch in which it was written, as in {@code 3.dr}
 * @param lineage whose log it is in
 * @param index of its entry; of the newest, where several were written
 * @param result the resulting value
 */
public record Saved<T>(Level level, @Nullable RpoAtRisk rpoAtRisk, String epoch, UUID lineage, long index, T result) {
    /** Returns a copy with another result. */
    public <R> Saved<R> with(R other) {
        return new Saved<>(level, rpoAtRisk, epoch, lineage, index, other);
    }
}
