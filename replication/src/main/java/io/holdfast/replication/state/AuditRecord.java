package io.holdfast.replication.state;

import io.holdfast.standard.Epoch;

/**
 * An audit note: who did what to which object. Only the newest {@link ClusterState#MAX_AUDIT_RECORDS} are kept.
 *
 * @param timeMicros leader's time, epoch microseconds
 * @param epoch in which it was done
 * @param who identity of the operator or {@code system}
 * @param what a description of the action
 * @param subject the thing it was done to; empty when there is none
 */
public record AuditRecord(long timeMicros, Epoch epoch, String who, String what, String subject) {}
