/** Starts a cluster's programs as child processes, runs commands against them, and trains their AOT caches. */
@NullMarked
package io.holdfast.drill.process;

import org.jspecify.annotations.NullMarked;
