package io.holdfast.agent.service;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.Outcome;
import java.io.IOException;

/** The work that a job runs when its turn comes. */
interface JobTask {
    /** Does it, and says how it ended; what it throws is a failure. */
    Outcome.Builder perform(JobMonitor monitor) throws IOException;
}
