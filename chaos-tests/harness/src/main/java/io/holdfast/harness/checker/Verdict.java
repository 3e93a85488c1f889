package io.holdfast.harness.checker;

import java.util.Comparator;
import java.util.List;

/** What a history proves, from best to worst. Only VALID is a pass. */
public enum Verdict {
    /** The guarantee was exercised and held. */
    VALID,
    /** The history has too little evidence, or is too complex to check. */
    UNKNOWN,
    /** The guarantee was broken. */
    INVALID;

    /** The worst verdict of these results. */
    public static Verdict of(List<CheckResult> results) {
        return results.stream()
                .map(CheckResult::verdict)
                .max(Comparator.naturalOrder())
                .orElse(UNKNOWN);
    }
}
