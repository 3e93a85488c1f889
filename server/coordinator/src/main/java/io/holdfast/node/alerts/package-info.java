/**
 * Telling people. Begin at {@link io.holdfast.node.alerts.Teller}: each round it makes a {@code Situation} of what the
 * node sees; the {@code Outbox} of each alert compares that with what its readers were told, and sends the difference as
 * one {@code Letter}, when its {@code Pacing} allows. What is wrong is not judged here, but by {@code Needs}.
 */
@NullMarked
package io.holdfast.node.alerts;

import org.jspecify.annotations.NullMarked;
