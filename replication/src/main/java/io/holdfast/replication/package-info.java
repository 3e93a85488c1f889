/** Replication of the cluster state ({@code state}, {@code raft}, {@code site}) and of backup data ({@code ship}, {@code pool}). */
@NullMarked
package io.holdfast.replication;

import org.jspecify.annotations.NullMarked;
