package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.JobSearchApi;
import org.junit.jupiter.api.Test;

class ProgressSamplesTest {
    @Test
    void aLongJobKeepsFewFromItsBeginningToItsEnd() {
        ProgressSamples samples = new ProgressSamples();
        for (long second = 0; second <= 6400; second++) {
            samples.add(new JobSearchApi.Sample(second * 1000, second, 0));
        }
        assertThat(samples.all())
                .hasSize(101)
                .extracting(JobSearchApi.Sample::bytesRead)
                .startsWith(0L, 64L)
                .endsWith(6336L, 6400L);
    }
}
