package io.holdfast.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.access.CallPolicy.Audit;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.RestRoute;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

class CallPoliciesTest {
    @Test
    void everyCallOfTheApiHasExactlyOnePolicy() {
        assertThat(CallPolicies.BY_METHOD.keySet()).containsExactlyInAnyOrder(NodeApi.class.getMethods());
    }

    @Test
    void aNodeMayAskTheLeaderForEveryReadThatItForwards() {
        assertThat(routesWhere(policy -> policy.routing() == CallPolicy.Routing.PREFER_LEADER))
                .isNotEmpty()
                .allMatch(route -> route.isRead() && route.allowsNodes());
    }

    @Test
    void everyCallThatChangesSomethingIsAudited() {
        Set<Audit> always = Set.of(Audit.ALWAYS, Audit.AT_FIRST_NODE);
        assertThat(routesWhere(policy -> !always.contains(policy.audit())))
                .filteredOn(route -> !route.isRead())
                .extracting(route -> route.method().getName())
                .containsOnly("forecast", "uploadPackage", "reportImport");
    }

    private static List<RestRoute> routesWhere(Predicate<CallPolicy<?>> condition) {
        return CallPolicies.BY_METHOD.values().stream()
                .filter(condition)
                .map(policy -> RestRoute.of(policy.method()))
                .toList();
    }
}
