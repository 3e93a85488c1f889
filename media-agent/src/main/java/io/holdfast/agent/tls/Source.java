package io.holdfast.agent.tls;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;

/**
 * Where a connection comes from. Whoever has one address can often take those beside it, too.
 *
 * @param network of 256 addresses, or an IPv6 one of 64 bits, as in {@code 10.1.2.0/24}
 * @param wider of 65,536 addresses, or an IPv6 one of 48 bits
 */
record Source(String address, String network, String wider) {
    static Source of(SocketAddress from) {
        InetAddress address = from instanceof InetSocketAddress inet ? inet.getAddress() : null;
        if (address == null) {
            return new Source("no address", "no network", "no wider network");
        }
        byte[] bytes = address.getAddress();
        boolean old = bytes.length == Integer.BYTES;
        return new Source(
                address.getHostAddress(), network(bytes, old ? 3 : 8), network(bytes, old ? 2 : 6));
    }

    private static String network(byte[] address, int bytes) {
        try {
            return InetAddress.getByAddress(
                                    Arrays.copyOf(Arrays.copyOf(address, bytes), address.length))
                            .getHostAddress()
                    + "/"
                    + bytes * Byte.SIZE;
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("No address has " + address.length + " bytes", e);
        }
    }
}
