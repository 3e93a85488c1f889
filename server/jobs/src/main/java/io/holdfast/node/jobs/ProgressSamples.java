package io.holdfast.node.jobs;

import io.holdfast.node.api.JobSearchApi;
import java.util.ArrayList;
import java.util.List;

/** Evenly spaced samples of a job's progress. When full, every second sample is dropped. Not thread-safe. */
final class ProgressSamples {
    static final int MAX_SAMPLES = 120;

    private final List<JobSearchApi.Sample> samples = new ArrayList<>();
    private long intervalMillis = 1000;

    void add(JobSearchApi.Sample sample) {
        if (!samples.isEmpty() && sample.millis() - samples.getLast().millis() < intervalMillis) {
            return;
        }
        samples.add(sample);
        if (samples.size() > MAX_SAMPLES) {
            for (int i = MAX_SAMPLES - 1; i > 0; i -= 2) {
                samples.remove(i);
            }
            intervalMillis *= 2;
        }
    }

    List<JobSearchApi.Sample> all() {
        return List.copyOf(samples);
    }
}
