package io.holdfast.agent.service;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.Outcome;
import java.io.IOException;

/** The work of a job, run once the job leaves the queue. */
interface JobTask {
    /** Runs the job and returns its outcome. An exception fails the job. */
    Outcome.Builder perform(JobMonitor monitor) throws IOException;
}
