package io.holdfast.node.jobs;

import io.holdfast.node.api.JobSearchApi;
import java.util.ArrayList;
import java.util.List;

/** Evenly spaced samples of a job's progress. When full, every second sample is dropped. Not thread-safe. */
final class ProgressSamples {
    static final int MOST = 120;

    private final List<JobSearchApi.Sample> kept = new ArrayList<>();
    private long apartMillis = 1000;

    void add(JobSearchApi.Sample sample) {
        if (!kept.isEmpty() && sample.millis() - kept.getLast().millis() < apartMillis) {
            return;
        }
        kept.add(sample);
        if (kept.size() > MOST) {
            for (int i = MOST - 1; i > 0; i -= 2) {
                kept.remove(i);
            }
            apartMillis *= 2;
        }
    }

    List<JobSearchApi.Sample> all() {
        return List.copyOf(kept);
    }
}
