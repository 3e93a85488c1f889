package io.holdfast.node.service.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.NodeApi;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class WriteForwarderTest {
    private static final NodeApi OTHER = (NodeApi) Proxy.newProxyInstance(
            NodeApi.class.getClassLoader(), new Class<?>[] {NodeApi.class}, (proxy, method, args) -> {
                throw new AssertionError(method.getName());
            });

    /** A site whose leader is known from the n-th look on; 0 for never. */
    private static final class FakeLeadership implements WriteForwarder.Leadership {
        int servesFrom;
        int leaderFrom;
        boolean soon = true;
        boolean elected;
        int looks;

        @Override
        public boolean isLeader() {
            looks++;
            return servesFrom > 0 && looks >= servesFrom;
        }

        @Override
        public Optional<NodeApi> leader() {
            return leaderFrom > 0 && looks >= leaderFrom ? Optional.of(OTHER) : Optional.empty();
        }

        @Override
        public boolean expectsLeaderSoon() {
            return soon;
        }

        @Override
        public boolean isElected() {
            return elected;
        }

        @Override
        public ApiException noLeaderError() {
            return new ApiException(ApiException.Kind.UNAVAILABLE, "no leader", "wait");
        }
    }

    private final FakeLeadership site = new FakeLeadership();

    private String write(Duration patience) {
        return new WriteForwarder(site, patience).write(api -> api == OTHER ? "there" : "elsewhere", () -> "here");
    }

    @Test
    void servesHereOrSendsItOnAtOnce() {
        site.servesFrom = 1;
        assertThat(write(Duration.ZERO)).isEqualTo("here");
        site.servesFrom = 0;
        site.leaderFrom = 1;
        assertThat(write(Duration.ZERO)).isEqualTo("there");
        assertThat(site.looks).isEqualTo(2);
    }

    @Test
    void waitsForALeaderThatIsBeingElected() {
        site.leaderFrom = 3;
        assertThat(write(Duration.ofMinutes(1))).isEqualTo("there");
        assertThat(site.looks).isEqualTo(3);
    }

    @Test
    void waitsForThisNodeToLead() {
        site.servesFrom = 3;
        assertThat(write(Duration.ofMinutes(1))).isEqualTo("here");
    }

    /** The sender has seen this node elected, and does not send the write again. */
    @Test
    void holdsAForwardedWriteUntilThisElectedNodeServes() {
        site.soon = false;
        site.elected = true;
        site.servesFrom = 3;
        assertThat(write(Duration.ofMinutes(1))).isEqualTo("here");
    }

    private static ApiException notConnected(Exception cause) {
        return new ApiException(ApiException.Kind.UNAVAILABLE, "cannot connect", "", null, null, cause);
    }

    /** Writes through a known leader whose first answers are these errors. */
    private String writeAfter(Duration patience, ApiException... errors) {
        site.leaderFrom = 1;
        return new WriteForwarder(site, patience)
                .write(
                        _ -> {
                            if (site.looks <= errors.length) {
                                throw errors[site.looks - 1];
                            }
                            return "there";
                        },
                        () -> "here");
    }

    @Test
    void waitsForALeaderWhosePortIsNotOpenYet() {
        assertThat(writeAfter(
                        Duration.ofMinutes(1),
                        notConnected(new HttpConnectTimeoutException("timed out")),
                        notConnected(new ConnectException())))
                .isEqualTo("there");
    }

    @Test
    void takesOverAWriteFromALeaderThatHasJustDied() {
        site.servesFrom = 2;
        assertThat(writeAfter(Duration.ofMinutes(1), notConnected(new ConnectException())))
                .isEqualTo("here");
    }

    @Test
    void namesTheUnreachableLeaderWhenItStopsWaiting() {
        ApiException refused = notConnected(new ConnectException());
        assertThatThrownBy(() -> writeAfter(Duration.ZERO, refused)).isSameAs(refused);
        site.looks = 0;
        site.soon = false;
        assertThatThrownBy(() -> writeAfter(Duration.ofMinutes(1), refused)).isSameAs(refused);
    }

    @ParameterizedTest
    @EnumSource(ApiException.Kind.class)
    void neverRepeatsAWriteThatMayHaveReachedTheLeader(ApiException.Kind kind) {
        var lost = new ApiException(kind, "lost", "", null, null, new HttpTimeoutException("late"));
        assertThatThrownBy(() -> writeAfter(Duration.ofMinutes(1), lost)).isSameAs(lost);
    }

    @Test
    void refusesAtOnceWhereNoneIsToBeExpected() {
        site.soon = false;
        assertThatThrownBy(() -> write(Duration.ofMinutes(1))).hasMessageContaining("no leader");
        assertThat(site.looks).isEqualTo(1);
    }

    @Test
    void refusesWhenItsPatienceIsOver() {
        assertThatThrownBy(() -> write(Duration.ofMillis(60))).isInstanceOf(ApiException.class);
        assertThat(site.looks).isGreaterThan(1);
    }

    @Test
    void anInterruptedWaitIsARefusal() {
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> write(Duration.ofMinutes(1))).isInstanceOf(ApiException.class);
        assertThat(Thread.interrupted()).isTrue();
    }
}
