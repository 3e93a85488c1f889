package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

class ListeningTest {
    @Test
    void aNameThatOthersDoNotReachThisMachineByIsNotBound() throws Exception {
        assertThat(Listening.isOwn(InetAddress.ofLiteral("127.0.1.1")))
                .as("Debian's own name")
                .isFalse();
        assertThat(Listening.isOwn(InetAddress.ofLiteral("203.0.113.77")))
                .as("behind NAT")
                .isFalse();
        assertThat(Listening.host("localhost")).isEqualTo("localhost");
        assertThat(Listening.host("203.0.113.77")).isEqualTo("203.0.113.77");
    }
}
