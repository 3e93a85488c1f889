package io.holdfast.modeswitch;

import java.util.List;

/**
 * The result of one step of the site state machine.
 *
 * @param state the next state, valid only if the effects are executed too
 * @param effects the actions to execute, in order
 */
public record SiteStepResult(SiteState state, List<SiteEffect> effects) {
    public SiteStepResult {
        effects = List.copyOf(effects);
    }
}
