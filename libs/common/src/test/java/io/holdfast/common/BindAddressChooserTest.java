package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

class BindAddressChooserTest {
    @Test
    void aNameThatOthersDoNotReachThisMachineByIsNotBound() throws Exception {
        assertThat(BindAddressChooser.isLocal(InetAddress.ofLiteral("127.0.1.1")))
                .as("Debian's own name")
                .isFalse();
        assertThat(BindAddressChooser.isLocal(InetAddress.ofLiteral("203.0.113.77")))
                .as("behind NAT")
                .isFalse();
        assertThat(BindAddressChooser.bindHost("localhost")).isEqualTo("localhost");
        assertThat(BindAddressChooser.bindHost("203.0.113.77")).isEqualTo("203.0.113.77");
    }
}
