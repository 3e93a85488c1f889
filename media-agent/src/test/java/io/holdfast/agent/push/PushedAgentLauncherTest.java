package io.holdfast.agent.push;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PushedAgentLauncherTest {
    @Test
    void itKnowsTheReadyLinesOfOlderAgents() {
        assertThat(PushedAgentLauncher.isReadyLine("holdfast agent a listens on web:3456"))
                .isTrue();
        assertThat(PushedAgentLauncher.isReadyLine("holdfast agent a dials [l1:7443]")).isTrue();
        assertThat(PushedAgentLauncher.isReadyLine("holdfast agent: cannot start")).isFalse();
    }
}
