package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that garbage is collected, and that a sweep deletes no more frames than two marks of its epoch have found. {@link BackupChecker} sees the
 * loss that a breach of this rule can cause; this checker sees the breach also when nothing was lost.
 */
public final class GcChecker {
    /** The frame count assumed for a mark whose real count is unknown. */
    private static final long UNKNOWN_COUNT = Integer.MAX_VALUE;

    private GcChecker() {}

    /** The counts of marked frames of one store in one epoch. */
    private static final class Fossils {
        long markedOnce;
        long markedTwice;
    }

    public static CheckResult check(List<Operation> history) {
        CheckResult.Findings findings = new CheckResult.Findings();
        Map<String, Fossils> stores = new HashMap<>();
        long deleted = 0;
        for (Operation run : Operation.successful(history, OperationType.GC_RUN)) {
            Fossils fossils = stores.computeIfAbsent(run.text("store") + " " + run.text("epoch"), _ -> new Fossils());
            long frames = run.number("frames");
            if (run.text("work").equals("SWEEP")) {
                if (frames > fossils.markedTwice) {
                    findings.addViolation("%s deleted %d frames of store %s, but only %d had been marked twice."
                            .formatted(run, frames, run.text("store"), fossils.markedTwice));
                }
                fossils.markedTwice = Math.max(0, fossils.markedTwice - frames);
                deleted += frames;
            } else if (!Set.of("WAITS", "REFUSED").contains(run.text("result"))) {
                fossils.markedTwice += fossils.markedOnce;
                fossils.markedOnce = run.text("result").equals("DONE") ? frames : UNKNOWN_COUNT;
            }
        }
        if (deleted == 0) {
            findings.addDoubt("No sweep deleted anything.");
        }
        return findings.toResult("gc", deleted + " frames deleted");
    }
}
