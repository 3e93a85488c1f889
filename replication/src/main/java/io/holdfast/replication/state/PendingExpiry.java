package io.holdfast.replication.state;

import java.util.Optional;
import java.util.UUID;

/**
 * An operator's request that can still be undone: to expire a data piece, or to release a legal hold. Until it is due nothing changes;
 * then the leader expires the piece or releases the hold.
 *
 * @param id of the piece or the hold
 * @param piece what is to expire; empty for a hold
 * @param timeMicros leader's time, epoch microseconds
 * @param dueMicros when it takes effect
 * @param who the operator
 * @param reason in the operator's words
 */
public record PendingExpiry(
        UUID id, Optional<StateCommand.Expiring> piece, long timeMicros, long dueMicros, String who, String reason) {
    /** The reason of an expiry that retention has scheduled. */
    public static final String RETENTION_REASON = "its policy no longer keeps it";

    /** Whether retention has scheduled it, and no operator. */
    public boolean isFromRetention() {
        return piece.isPresent() && reason.equals(RETENTION_REASON);
    }
}
