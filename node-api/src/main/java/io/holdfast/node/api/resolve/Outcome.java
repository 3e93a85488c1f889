package io.holdfast.node.api.resolve;

import io.holdfast.node.api.RestorePointApi.Refusal;
import java.time.Instant;
import java.util.Optional;

/** The result of one step of the resolver. */
sealed interface Outcome {
    /** @param until the moment up to which logs are replayed; empty for all that the backup has */
    record Found(StoredBackup backup, Optional<Instant> until) implements Outcome {}

    record Refused(Refusal refusal) implements Outcome {}

    static Outcome whole(StoredBackup backup) {
        return new Found(backup, Optional.empty());
    }
}
