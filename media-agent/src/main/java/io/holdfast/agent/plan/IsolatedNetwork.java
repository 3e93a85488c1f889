package io.holdfast.agent.plan;

import com.google.common.net.InetAddresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The network of one test, as the input of {@code ip -batch} and {@code bridge -batch}: a VXLAN segment that has the test's machines
 * at their real addresses, and no router. Its packets travel by UDP, to the number of each agent's port. Pure.
 *
 * @param self the index of this machine in {@code machines}
 * @param device the name of this machine's interface, which hooks may use
 * @param addresses this machine's, as in {@code 10.0.0.5/24}
 */
record IsolatedNetwork(UUID run, List<Machine> machines, int self, String device, List<String> addresses) {
    /** Leaves room for the headers of VXLAN over IPv6. */
    private static final int MTU = 1400;

    /** 198.18.0.0/15 is reserved for benchmarks. */
    private static final int FIRST_SPARE_ADDRESS = 0xC612_0001;

    /** @param names by which the others reach it */
    record Machine(InetAddress address, int port, List<String> names) {}

    /** Each machine has a segment id of its own, since several agents may share one host's sockets. */
    private int segmentOf(int machine) {
        return (run.hashCode() + machine) & 0xFF_FFFF;
    }

    private static String macOf(int machine) {
        return "02:68:66:00:%02x:%02x".formatted(machine >> 8, machine & 0xFF);
    }

    /** Agents that share one host have a loopback address or the same one, which cannot tell their copies apart. */
    private boolean needsSpareAddress(int machine) {
        InetAddress address = machines.get(machine).address();
        return address.isLoopbackAddress()
                || machines.stream()
                                .filter(other -> other.address().equals(address))
                                .count()
                        > 1;
    }

    private String addressOf(int machine) {
        return InetAddresses.toAddrString(
                needsSpareAddress(machine)
                        ? InetAddresses.fromInteger(FIRST_SPARE_ADDRESS + machine)
                        : machines.get(machine).address());
    }

    private boolean isIpv6(int machine) {
        return machines.get(machine).address() instanceof Inet6Address;
    }

    /** {@code @INIT@} stands for the process whose network gets the link. */
    String link() {
        return "link add %s netns @INIT@ address %s mtu %d type vxlan id %d dstport %d nolearning%s\n"
                .formatted(
                        device,
                        macOf(self),
                        MTU,
                        segmentOf(self),
                        machines.get(self).port(),
                        isIpv6(self) ? " local ::" : "");
    }

    String addressCommands() {
        List<String> all = new ArrayList<>(addresses);
        if (all.stream().noneMatch(one -> one.startsWith(addressOf(self) + "/"))) {
            all.add(addressOf(self) + (needsSpareAddress(self) ? "/15" : "")); // or it is behind NAT
        }
        StringBuilder lines = new StringBuilder("link set " + device + " up\n");
        all.forEach(one ->
                lines.append("address add %s dev %s%s\n".formatted(one, device, one.contains(":") ? " nodad" : "")));
        lines.append("route add 0.0.0.0/0 dev " + device + "\n");
        if (all.stream().anyMatch(one -> one.contains(":"))) {
            lines.append("route add ::/0 dev " + device + "\n");
        }
        return lines.toString();
    }

    /** The address of zeros takes the broadcasts. */
    String peerCommands() {
        StringBuilder lines = new StringBuilder();
        for (int peer = 0; peer < machines.size(); peer++) {
            Machine machine = machines.get(peer);
            if (peer != self && isIpv6(peer) == isIpv6(self)) {
                String host = InetAddresses.toAddrString(machine.address());
                for (String mac : List.of("00:00:00:00:00:00", macOf(peer))) {
                    lines.append("fdb append %s dev %s dst %s port %d vni %d\n"
                            .formatted(mac, device, host, machine.port(), segmentOf(peer)));
                }
            }
        }
        return lines.toString();
    }

    /** Lines for the end of {@code /etc/hosts}. What is no host name is left out, as a client's name may be any text. */
    String hosts() {
        return IntStream.range(0, machines.size())
                .boxed()
                .flatMap(machine -> machines.get(machine).names().stream()
                        .filter(name -> name.matches("\\w[\\w.-]*") && !name.equals("localhost"))
                        .filter(name -> !InetAddresses.isInetAddress(name))
                        .map(name -> addressOf(machine) + " " + name))
                .collect(Collectors.joining("\n", "\n", "\n"));
    }
}
