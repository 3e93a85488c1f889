/**
 * Backups and restores, from the schedule to the proof that DR has them.
 *
 * <p>{@code JobScheduler} says what is due, {@code JobPlanner} makes the order for an agent, {@code JobRunner} sees
 * it through, and {@code DrProtectionMarker} writes down once the other site has all of it. A planned move ends long jobs
 * at {@code JobDrainPlanner}, and {@code BackupResumer} take them up. All of it works while this node leads the active
 * site.
 */
@NullMarked
package io.holdfast.node.jobs;

import org.jspecify.annotations.NullMarked;
