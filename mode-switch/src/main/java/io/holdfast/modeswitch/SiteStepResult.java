package io.holdfast.modeswitch;

import java.util.List;

/**
 * The result of one step of a state machine.
 *
 * @param state its next state; take it only together with the effects
 * @param effects what to do, in this order
 */
public record SiteStepResult(SiteState state, List<SiteEffect> effects) {
    /** Copies the list. */
    public SiteStepResult {
        effects = List.copyOf(effects);
    }
}
