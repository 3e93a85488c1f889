/**
 * Schedules and runs backups and restores, and tracks their replication to DR.
 *
 * <p>{@code JobScheduler} finds due jobs, {@code JobPlanner} builds the agent's order, {@code JobRunner} runs it, and
 * {@code DrProtectionRecorder} records when the other site has all the data. A switchover stops long jobs ({@code JobDrainPlanner}),
 * and {@code BackupResumer} resumes them. All of this runs on the leader of the active site.
 */
@NullMarked
package io.holdfast.node.jobs;

import org.jspecify.annotations.NullMarked;
