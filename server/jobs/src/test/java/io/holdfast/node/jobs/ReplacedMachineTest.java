package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.state.MachinesInService;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The original machine is replaced at time 10. */
class ReplacedMachineTest {
    private static final List<String> SOURCES = List.of("/etc", "/srv");

    private final MachinesInService replaced = MachinesInService.of(
            new MachinesInService(UUID.randomUUID(), List.of(), Set.of(), Set.of(), 0)
                    .withReplaced(Site.LOCAL, 10)
                    .toResource(),
            0);
    private final MachinesInService restored = replaced.withMachineInService(List.of("/srv"), Site.LOCAL, 20, _ -> 0);

    @Test
    void eachSourceIsUnconfirmedFromThenUntilItIsRestored() {
        assertThat(restored.unconfirmedSources(SOURCES, Site.LOCAL, 9)).isEmpty();
        assertThat(restored.unconfirmedSources(SOURCES, Site.LOCAL, 10)).isEqualTo(SOURCES);
        assertThat(restored.unconfirmedSources(SOURCES, Site.LOCAL, Long.MAX_VALUE))
                .containsExactly("/etc");
        assertThat(restored.endOfService("/srv", 5)).isEqualTo(10);
    }

    @Test
    void anUndoPutsNoOtherMachineIntoService() {
        MachinesInService undone = restored.withMachineOutOfService(List.of("/srv"), Site.LOCAL, 30, _ -> 0);
        assertThat(undone.unconfirmedSources(SOURCES, Site.LOCAL, 30)).isEqualTo(SOURCES);
        assertThat(undone.unconfirmedSources(SOURCES, Site.DR, 30)).isEqualTo(SOURCES);
        assertThat(undone.withMachineOutOfService(List.of("/srv"), Site.LOCAL, 30, _ -> 0))
                .isEqualTo(undone);
    }

    @Test
    void aStandInThatIsInServiceStaysSo() {
        MachinesInService atDr = replaced.withMachineInService(SOURCES, Site.DR, 5, _ -> 0);
        assertThat(atDr.unconfirmedSources(SOURCES, Site.DR, 20)).isEmpty();
    }
}
