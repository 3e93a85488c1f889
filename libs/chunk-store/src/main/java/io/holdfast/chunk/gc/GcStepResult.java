package io.holdfast.chunk.gc;

import java.util.List;

/**
 * The result of one step of the GC state machine.
 *
 * @param state its next state; take it only together with the effects
 * @param effects what to do, in this order
 */
public record GcStepResult(GcState state, List<GcEffect> effects) {
    public GcStepResult {
        effects = List.copyOf(effects);
    }
}
