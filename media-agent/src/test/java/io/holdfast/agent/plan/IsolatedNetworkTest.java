package io.holdfast.agent.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.plan.IsolatedNetwork.Machine;
import java.net.InetAddress;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class IsolatedNetworkTest {
    private static Machine machine(String address, int port, String... names) {
        return new Machine(InetAddress.ofLiteral(address), port, List.of(names));
    }

    private static IsolatedNetwork network(int self, List<String> addresses, Machine... machines) {
        return new IsolatedNetwork(new UUID(0, 7), List.of(machines), self, "eth0", addresses);
    }

    @Test
    void aCopySendsOnlyToTheSegmentsOfTheOtherMachines() {
        Machine[] machines = {machine("10.0.0.1", 3456), machine("10.0.0.2", 4000)};
        assertThat(network(1, List.of(), machines).link()).contains("vxlan id 8 dstport 4000 nolearning");
        assertThat(network(0, List.of(), machines).peerCommands().lines())
                .hasSize(2)
                .allMatch(line -> line.endsWith("dst 10.0.0.2 port 4000 vni 8"));
        assertThat(network(0, List.of(), machines[0]).peerCommands()).isEmpty();
    }

    @Test
    void agentsOfOneHostGetAddressesOfTheirOwn() {
        IsolatedNetwork network =
                network(1, List.of("10.0.0.1/24"), machine("10.0.0.1", 3456, "db"), machine("10.0.0.1", 3457, "web"));
        assertThat(network.hosts()).isEqualTo("\n198.18.0.1 db\n198.18.0.2 web\n");
        assertThat(network.addressCommands()).contains("address add 10.0.0.1/24 ", "address add 198.18.0.2/15 ");
    }

    @Test
    void onlyHostNamesReachTheHostsFile() {
        Machine machine = machine("10.0.0.1", 3456, "db.example", "localhost", "10.0.0.9", "a b", "a\n10.9.9.9 mail");
        assertThat(network(0, List.of(), machine).hosts()).isEqualTo("\n10.0.0.1 db.example\n");
    }
}
