package io.holdfast.grid;

import io.holdfast.common.BindAddressChooser;
import io.holdfast.storage.grid.ComputeGrid;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.Collection;

/**
 * The addresses that a member announces to its grid. The others try each of them before they declare it dead, so addresses that they
 * cannot reach, such as a Docker bridge's, must not be among them.
 *
 * @param host under which the others reach this member
 * @param local one address of this machine
 */
record GridAddress(String host, InetAddress local) {
    /** Takes the host's address if this machine has it, and otherwise the one that routes to another member. May ask DNS. */
    static GridAddress of(String host, Collection<String> others) throws IOException {
        InetAddress bound = InetAddress.getByName(BindAddressChooser.bindHost(host));
        if (!bound.isAnyLocalAddress()) {
            return new GridAddress(host, bound);
        }
        IOException noRoute = new IOException("there is no route to any of " + others);
        for (String other : others) {
            // Connecting a datagram socket sends nothing.
            try (DatagramSocket route = new DatagramSocket()) {
                route.connect(new InetSocketAddress(other, ComputeGrid.PORT));
                return new GridAddress(host, route.getLocalAddress());
            } catch (IOException e) {
                noRoute.addSuppressed(e);
            }
        }
        throw noRoute;
    }

    /**
     * Returns the address as seen from outside a NAT. Falls back to the local address if the name does not resolve, or resolves
     * to loopback, as a Debian machine's own name does.
     */
    InetSocketAddress external(int port) {
        InetSocketAddress named = new InetSocketAddress(host, port);
        return named.isUnresolved() || named.getAddress().isLoopbackAddress()
                ? new InetSocketAddress(local, port)
                : named;
    }

    /** Whether the machine has lost the address, as after a new DHCP lease. */
    boolean isGone() throws IOException {
        return !local.isLoopbackAddress() && NetworkInterface.getByInetAddress(local) == null;
    }
}
