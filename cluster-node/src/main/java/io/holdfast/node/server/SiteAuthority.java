package io.holdfast.node.server;

import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.standard.Epoch;

/** The site state machine's decisions, for the parts that are built before its driver. Permits nothing until that is bound. */
record SiteAuthority(NodeParts.Late<SiteStateMachineDriver> driver) {
    boolean mayCommand() {
        return driver.ifBound().filter(SiteStateMachineDriver::mayCommand).isPresent();
    }

    boolean serves() {
        return driver.ifBound().filter(SiteStateMachineDriver::isServing).isPresent();
    }

    SiteRole role() {
        return driver.ifBound().map(bound -> bound.state().role()).orElse(SiteRole.BOOT);
    }

    void higherEpochSeen(Epoch seen) {
        driver.ifBound().ifPresent(bound -> bound.onHigherEpoch(seen));
    }
}
