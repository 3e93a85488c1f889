/** The cluster under test, and the calls that workloads and faults make to it. */
@NullMarked
package io.holdfast.harness.cluster;

import org.jspecify.annotations.NullMarked;
