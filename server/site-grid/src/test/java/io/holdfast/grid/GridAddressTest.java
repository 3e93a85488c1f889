package io.holdfast.grid;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.holdfast.common.BindAddressChooser;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class GridAddressTest {
    /** A name to Holdfast, which the JDK resolves to 127.0.1.1 without DNS, like a Debian machine's own. */
    private static final String OWN_NAME = "2130706689";

    @Test
    void aNameThatMeansAllAddressesAnnouncesOnlyTheRouteToTheOthers() throws IOException {
        assertThat(BindAddressChooser.bindHost(OWN_NAME)).isEqualTo("0.0.0.0");
        GridAddress address = GridAddress.of(OWN_NAME, List.of("127.94.0.2"));
        assertThat(address.local()).isEqualTo(InetAddress.ofLiteral("127.0.0.1"));
        assertThat(address.external(1)).isEqualTo(new InetSocketAddress(address.local(), 1));
        assertThatIOException()
                .isThrownBy(() -> GridAddress.of(OWN_NAME, List.of()))
                .withMessageContaining("no route");
    }

    @Test
    void anAddressIsAnnouncedAsItIs() throws IOException {
        GridAddress address = GridAddress.of("127.94.0.1", List.of("127.94.0.2"));
        assertThat(address.local()).isEqualTo(InetAddress.ofLiteral("127.94.0.1"));
        assertThat(address.isGone()).isFalse();
    }
}
