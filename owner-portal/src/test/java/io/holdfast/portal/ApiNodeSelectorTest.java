package io.holdfast.portal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Dates;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.PortalApi;
import io.holdfast.standard.Endpoint;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Which node is asked. */
class ApiNodeSelectorTest {
    private static final Endpoint LOCAL = Endpoint.parse("10.0.0.1:8443");
    private static final Endpoint DR = Endpoint.parse("10.0.0.2:8443");
    private static final Endpoint NEW = Endpoint.parse("10.0.0.3:8443");

    /** Of those that answer: the epoch, with a star behind it at the leader. */
    private final Map<Endpoint, String> says = new ConcurrentHashMap<>(Map.of(LOCAL, "1.local*", DR, "1.local"));

    private final Map<Endpoint, ApiException.Kind> fails = new ConcurrentHashMap<>();
    private final AtomicLong nanos = new AtomicLong();
    private final PortalApi desk =
            new ApiNodeSelector(List.of(DR, LOCAL), this::node, nanos::get).proxy(PortalApi.class, "s", Origin.NONE);

    private <T> T node(Endpoint node, Class<T> api, String session) {
        return api.cast(Proxy.newProxyInstance(api.getClassLoader(), new Class<?>[] {api}, (_, method, _) -> {
            String epoch = says.get(node);
            if (epoch == null) {
                throw new ApiException(ApiException.Kind.UNAVAILABLE, "at " + node, "", null, null, new IOException());
            }
            if (method.getName().equals("greet")) {
                return new PortalApi.Greeting(
                        "acme", epoch.replace("*", ""), epoch.endsWith("*"), List.of(NEW.toString()), null);
            }
            if (fails.containsKey(node)) {
                throw new ApiException(fails.get(node), "at " + node, "");
            }
            return new PortalApi.Self(node.toString(), session, AccountView.Way.PASSWORD, 0, Dates.ENGLISH);
        }));
    }

    private Endpoint asked() {
        return Endpoint.parse(desk.self().name());
    }

    @Test
    void theLeaderOfTheHighestEpochIsAskedThoughTheOldOneStillAnswers() {
        assertThat(asked()).isEqualTo(LOCAL);
        says.put(DR, "2.dr*");
        nanos.addAndGet(Duration.ofMinutes(1).toNanos());
        assertThat(asked()).isEqualTo(DR);
    }

    @Test
    void theNextIsAskedAtOnceAlsoOneThatTheFileDoesNotName() {
        assertThat(asked()).isEqualTo(LOCAL);
        says.remove(LOCAL);
        assertThat(asked()).isEqualTo(DR);
        says.remove(DR);
        assertThatThrownBy(this::asked).hasMessageContaining("cannot reach").hasMessageNotContaining("10.0.0");
        says.put(NEW, "2.dr*");
        assertThat(asked()).isEqualTo(NEW);
    }

    @Test
    void whatMayHaveBeenDoneIsNotTriedAgain() {
        fails.put(LOCAL, ApiException.Kind.UNKNOWN);
        assertThatThrownBy(desk::signOut).hasMessage("at " + LOCAL);
    }
}
