package io.holdfast.common;

import io.holdfast.standard.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;

/** Chooses the bind address of a process that others reach by host name. */
public final class BindAddressChooser {
    /** Debian's {@code /etc/hosts} maps the machine's own name to this address, which other machines cannot reach. */
    private static final String DEBIAN_HOSTNAME_ADDRESS = "127.0.1.1";

    private BindAddressChooser() {}

    /**
     * Returns the host to bind: the advertised one if it is an IP address or resolves to a local address, and otherwise (behind
     * NAT, or for {@code 127.0.1.1}) the wildcard address. May query DNS.
     */
    public static String bindHost(String advertisedHost) {
        if (Endpoint.ofAddress(advertisedHost).isPresent()) {
            return advertisedHost;
        }
        try {
            return isLocal(InetAddress.getByName(advertisedHost)) ? advertisedHost : "0.0.0.0";
        } catch (IOException e) {
            return advertisedHost; // binding will report the unknown host
        }
    }

    static boolean isLocal(InetAddress address) throws IOException {
        return address.isLoopbackAddress()
                ? !address.getHostAddress().equals(DEBIAN_HOSTNAME_ADDRESS)
                : NetworkInterface.getByInetAddress(address) != null;
    }
}
