package io.holdfast.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.access.CallPolicy.Audit;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.RestRoute;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CallPoliciesTest {
    @Test
    void everyCallOfTheApiHasExactlyOnePolicy() {
        assertThat(Stream.of(NodeApi.class.getMethods()).map(Method::getName))
                .containsExactlyInAnyOrderElementsOf(CallPolicies.BY_NAME.keySet());
    }

    @Test
    void aNodeMayAskTheLeaderForEveryReadThatItForwards() {
        assertThat(Stream.of(NodeApi.class.getMethods())
                        .filter(m -> CallPolicies.of(m.getName()).routing() == CallPolicy.Routing.PREFER_LEADER)
                        .map(RestRoute::of))
                .isNotEmpty()
                .allMatch(route -> route.isRead() && route.allowsNodes());
    }

    @Test
    void everyCallThatChangesSomethingIsAudited() {
        Set<Audit> always = Set.of(Audit.ALWAYS, Audit.AT_FIRST_NODE);
        assertThat(Stream.of(NodeApi.class.getMethods())
                        .filter(m -> !RestRoute.of(m).isRead())
                        .map(Method::getName)
                        .filter(name -> !always.contains(CallPolicies.of(name).audit())))
                .containsOnly("forecast", "uploadPackage", "reportImport");
    }
}
