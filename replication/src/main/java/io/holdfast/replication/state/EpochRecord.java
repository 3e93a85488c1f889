package io.holdfast.replication.state;

/** An epoch change, with the leader's time at which it was applied, in epoch microseconds. */
public record EpochRecord(StateCommand.EpochChange change, long timeMicros) {}
