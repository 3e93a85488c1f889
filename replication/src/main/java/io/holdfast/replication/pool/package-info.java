/**
 * A member of a pool of storages: how it gets its share from the others, and what it tells them. How a pool is sent to, and
 * takes a piece, stands in {@code io.holdfast.storage.service}.
 */
@NullMarked
package io.holdfast.replication.pool;

import org.jspecify.annotations.NullMarked;
