/** Keeps a WAL job running for each continuously archived source. Start at {@code WalShipping}. */
@NullMarked
package io.holdfast.node.wal;

import org.jspecify.annotations.NullMarked;
