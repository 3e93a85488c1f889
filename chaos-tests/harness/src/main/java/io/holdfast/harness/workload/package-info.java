/** Clients that generate operations, each kind with its checker. */
@NullMarked
package io.holdfast.harness.workload;

import org.jspecify.annotations.NullMarked;
