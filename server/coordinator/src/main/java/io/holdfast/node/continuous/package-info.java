/** Keeps a WAL job running for each continuously archived source. Start at {@code ContinuousJobs}. */
@NullMarked
package io.holdfast.node.continuous;

import org.jspecify.annotations.NullMarked;
