/** gRPC clients of a storage service or pool, used by agents, nodes and other storage services. Start at {@code StorageTarget}. */
@NullMarked
package io.holdfast.storage.client;

import org.jspecify.annotations.NullMarked;
