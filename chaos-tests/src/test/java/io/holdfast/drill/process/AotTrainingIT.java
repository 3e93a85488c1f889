package io.holdfast.drill.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Everywhere else, a failed training only makes each start of a server twice as slow. */
class AotTrainingIT {
    @Test
    void trainingLeavesACacheForEachProgram() throws Exception {
        assumeFalse("1".equals(System.getenv("HOLDFAST_NO_AOT")), "HOLDFAST_NO_AOT is set");
        List<String> messages = new ArrayList<>();

        AotTraining.prepare(messages::add);

        AotCaches caches = AotCaches.ofCurrentCheckout().orElseThrow();
        for (AotCaches.Program program : AotCaches.Program.values()) {
            assertThat(caches.isFresh(program)).as("%s: %s", program, messages).isTrue();
        }
    }
}
