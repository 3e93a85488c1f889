package io.holdfast.node.api;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A legal hold.
 *
 * @param id the hold's id
 * @param piece the data piece that it holds; absent when it names a client
 * @param client the client whose pieces it holds; absent when it names a piece
 * @param clientName name of that client; absent when the client no longer exists
 * @param since when it began
 * @param until when its release takes effect; absent otherwise
 * @param who the operator
 * @param reason in the operator's words
 */
public record HoldView(
        UUID id,
        @Nullable UUID piece,
        @Nullable UUID client,
        @Nullable String clientName,
        Moment since,
        @Nullable Moment until,
        String who,
        String reason) {}
