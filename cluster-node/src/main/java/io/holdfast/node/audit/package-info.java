/**
 * Who did what. {@link io.holdfast.node.audit.AuditInterceptor} turns calls into deeds, the {@link io.holdfast.node.audit.AuditSpool} keeps
 * them on this node's disk, and the {@link io.holdfast.node.audit.AuditLogSync} brings them into the record's chain, and the chain into
 * this node's archive. No request waits for the record. Why it is so: ADR 19.
 */
@NullMarked
package io.holdfast.node.audit;

import org.jspecify.annotations.NullMarked;
