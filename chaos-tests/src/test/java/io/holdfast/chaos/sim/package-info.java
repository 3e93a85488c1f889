/**
 * A seeded simulation that runs the production logic of mode switching, replication order and garbage collection together. The
 * classes are test code; start at {@code DataSimulation}.
 */
@NullMarked
package io.holdfast.chaos.sim;

import org.jspecify.annotations.NullMarked;
