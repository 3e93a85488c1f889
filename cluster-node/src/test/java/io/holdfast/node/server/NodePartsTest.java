package io.holdfast.node.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.site.SiteStateMachineDriver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodePartsTest {
    private final NodeParts parts = new NodeParts("l1");

    @Test
    void anUnboundAuthorityPermitsNothingAndFailsTheStart() {
        SiteAuthority authority = new SiteAuthority(parts.lateReference(SiteStateMachineDriver.class));

        assertThat(authority.mayCommand()).isFalse();
        assertThat(authority.serves()).isFalse();
        assertThat(authority.role()).isEqualTo(SiteRole.BOOT);
        assertThatThrownBy(authority.driver()::get).hasMessage("Node l1 is starting");
        assertThatThrownBy(parts::requireBound).hasMessageContaining("SiteStateMachineDriver was never bound");
    }

    @Test
    void aReferenceIsBoundOnce() {
        var late = parts.lateReference(String.class);
        late.bind("first");
        parts.requireBound();

        assertThatThrownBy(() -> late.bind("second")).hasMessageContaining("bound twice");
        assertThat(late.get()).isEqualTo("first");
    }

    @Test
    void partsCloseOnceInReverseOrderThoughOneFails() {
        List<String> closed = new ArrayList<>();
        parts.own(() -> closed.add("first"));
        parts.own(() -> {
            throw new IOException("stuck");
        });
        parts.own(() -> closed.add("last"));

        parts.close();
        parts.close();

        assertThat(closed).containsExactly("last", "first");
    }
}
