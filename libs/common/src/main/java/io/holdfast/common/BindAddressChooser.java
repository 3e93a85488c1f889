package io.holdfast.common;

import io.holdfast.standard.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;

/** Chooses the bind address of a process that others reach by host name. */
public final class BindAddressChooser {
    /** What Debian's {@code /etc/hosts} gives a machine's own name; nobody else gets there by it. */
    private static final String OWN_NAME = "127.0.1.1";

    private BindAddressChooser() {}

    /**
     * The host to bind: an IP address as it is, and a name where it means an address of this machine. A name that
     * means another one here (behind NAT, or {@code 127.0.1.1}) stands for all addresses. May ask DNS.
     */
    public static String host(String reachedAt) {
        if (Endpoint.ofAddress(reachedAt).isPresent()) {
            return reachedAt;
        }
        try {
            return isOwn(InetAddress.getByName(reachedAt)) ? reachedAt : "0.0.0.0";
        } catch (IOException e) {
            return reachedAt; // whoever binds it says that it is unknown
        }
    }

    static boolean isOwn(InetAddress address) throws IOException {
        return address.isLoopbackAddress()
                ? !address.getHostAddress().equals(OWN_NAME)
                : NetworkInterface.getByInetAddress(address) != null;
    }
}
