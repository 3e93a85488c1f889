package io.holdfast.node.api;

import io.holdfast.standard.TimeSpan;
import java.time.Duration;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * How a source on a warm stand-in follows its backups.
 *
 * @param holds the time of the data that was applied last; absent if there is none, or an update was interrupted
 * @param behindSeconds how much newer the newest backup is
 * @param job the last update
 * @param message why it does not follow; otherwise empty
 */
public record WarmCopyView(
        UUID client,
        String clientName,
        String source,
        State state,
        @Nullable Moment holds,
        @Nullable Long behindSeconds,
        @Nullable UUID job,
        String message) {
    /** The states of a copy. */
    public enum State {
        /** It has the newest backup. */
        CURRENT,
        /** It lacks a backup, which may be suspect or not yet protected. */
        BEHIND,
        UPDATING,
        /** The last update failed or was interrupted; it is tried again. */
        FAILED,
        /** Somebody else has written to it or uses it. */
        STOPPED,
        /** The stand-in is in service for this source. */
        IN_SERVICE
    }

    /** One line for people, without the client and the source. */
    public String summary() {
        String lag =
                behindSeconds == null ? "no complete copy" : TimeSpan.of(Duration.ofSeconds(behindSeconds)) + " behind";
        return switch (state) {
            case CURRENT -> "has the newest backup";
            case BEHIND -> lag + (message.isEmpty() ? "" : ": " + message);
            case UPDATING -> "is being updated";
            case FAILED -> "its update has failed: " + message;
            case STOPPED -> "following has stopped: " + message;
            case IN_SERVICE -> "in service";
        };
    }
}
