package io.holdfast.modeswitch;

import io.holdfast.standard.Epoch;
import java.util.UUID;

/**
 * A member's acknowledgement that it has applied, and therefore persisted, a lineage's log up to an index.
 *
 * @param epoch the epoch of the applied state
 * @param incarnation the incarnation of the member's Raft storage
 * @param promise the highest epoch that the member has promised
 */
public record SiteAck(UUID lineage, Epoch epoch, long index, String node, UUID incarnation, Epoch promise) {}
