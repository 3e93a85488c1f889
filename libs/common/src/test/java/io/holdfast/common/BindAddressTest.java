package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

class BindAddressTest {
    @Test
    void aNameThatOthersDoNotReachThisMachineByIsNotBound() throws Exception {
        assertThat(BindAddress.isOwn(InetAddress.ofLiteral("127.0.1.1")))
                .as("Debian's own name")
                .isFalse();
        assertThat(BindAddress.isOwn(InetAddress.ofLiteral("203.0.113.77")))
                .as("behind NAT")
                .isFalse();
        assertThat(BindAddress.host("localhost")).isEqualTo("localhost");
        assertThat(BindAddress.host("203.0.113.77")).isEqualTo("203.0.113.77");
    }
}
