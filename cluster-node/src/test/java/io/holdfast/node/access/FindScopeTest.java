package io.holdfast.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.standard.Rights;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FindScopeTest {
    @Test
    void aCallerCannotWidenWhomHisSearchAsks() {
        AccessFixture fixture = new AccessFixture();
        Rights own = Rights.parse("restore-operator:group=web");
        List<Object> asked = new ArrayList<>();
        NodeApi gated = Authorizer.wrap(
                Apis.answering(call -> {
                    asked.add(call.argument());
                    return new FoundView(List.of(), 0, 0, 0, List.of());
                }),
                fixture::state,
                () -> fixture.now);
        FindApi.Search search = new FindApi.Search("pay", false, null, null, 50);

        ScopedValue.where(Caller.CURRENT, Caller.operator("bob", own, null))
                .run(() -> gated.find(search.within("administrator")));

        assertThat(asked).containsExactly(search.within(own.toString()));
    }
}
