/** gRPC clients of one storage or a pool of them, for agents, nodes and other storages. */
@NullMarked
package io.holdfast.storage.client;

import org.jspecify.annotations.NullMarked;
