/**
 * The audit log (ADR 19). {@link io.holdfast.node.audit.AuditInterceptor} turns calls into events,
 * {@link io.holdfast.node.audit.AuditSpool} buffers them on disk, and {@link io.holdfast.node.audit.AuditLogSync} appends them to
 * the replicated hash chain and archives that chain locally. No request waits for the replicated write.
 */
@NullMarked
package io.holdfast.node.audit;

import org.jspecify.annotations.NullMarked;
