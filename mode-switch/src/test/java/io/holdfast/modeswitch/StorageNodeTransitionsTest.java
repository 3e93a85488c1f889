package io.holdfast.modeswitch;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A storage node follows whoever is active, and never more. */
class StorageNodeTransitionsTest {
    private static final Epoch FIRST = new Epoch(1, Site.LOCAL);
    private static final Epoch AT_DR = new Epoch(2, Site.DR);
    private static final Epoch HOME = new Epoch(3, Site.LOCAL);

    private SiteState state =
            SiteState.booting(SiteStateMachineConfig.of(Site.LOCAL, "l4", Set.of("l1"), Set.of("d1")));

    StorageNodeTransitionsTest() {
        step(new SiteEvent.Booted(SiteRole.STANDBY, FIRST, FIRST, FIRST, "", 0));
    }

    private List<SiteEffect> step(SiteEvent event) {
        SiteStepResult decision = SiteStateMachine.step(state, event);
        state = decision.state();
        assertThat(state.role()).isEqualTo(SiteRole.STANDBY);
        assertThat(state.mayCommand()).isFalse();
        return decision.effects();
    }

    private List<SiteEffect> report(String member, SiteRole role, Epoch epoch) {
        return step(new SiteEvent.PeerReport(member, epoch, role, epoch, epoch, 0));
    }

    @Test
    void followsTheNewestActiveMemberOfEitherSite() {
        assertThat(report("d1", SiteRole.ACTIVE, AT_DR))
                .containsExactly(
                        new SiteEffect.PersistPromise(AT_DR, ""),
                        new SiteEffect.JoinLineage(AT_DR, AT_DR),
                        new SiteEffect.PersistRole(SiteRole.STANDBY, AT_DR, AT_DR));
        report("l1", SiteRole.ACTIVE, FIRST);
        report("l1", SiteRole.PROMOTING, HOME);
        report("l5", SiteRole.ACTIVE, HOME);
        assertThat(state.epoch()).isEqualTo(AT_DR);
        report("l1", SiteRole.ACTIVE, HOME);
        assertThat(state.epoch()).isEqualTo(HOME);
    }

    @Test
    void promisesNothingToACandidate() {
        assertThat(step(new SiteEvent.PromiseAsked("l1", HOME)))
                .containsExactly(new SiteEffect.RefusePromise("l1", FIRST));
    }
}
