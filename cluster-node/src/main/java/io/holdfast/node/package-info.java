/** The server process: assembly, API services, authorization, audit and recovery. Start at {@code server.NodeServer}. */
@NullMarked
package io.holdfast.node;

import org.jspecify.annotations.NullMarked;
