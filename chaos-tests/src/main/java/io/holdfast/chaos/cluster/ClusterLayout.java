package io.holdfast.chaos.cluster;

import io.holdfast.drill.DrillTopology;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The machines of one profile of the worked example, with their addresses in 10.0.0.0/8.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 *
 * @param name as {@code init --profile} has it
 * @param local servers of the local site, the one with the storage first
 * @param dr servers of the DR site, likewise
 * @param witness the witness at a third place; empty in P2
 */
public record ClusterLayout(String name, List<String> local, List<String> dr, List<String> witness) {
    private static final List<String> LOCAL_HOSTS = List.of("10.10.11.44", "10.10.11.46", "10.10.11.47");
    private static final List<String> DR_HOSTS = List.of("10.50.4.4", "10.50.4.5", "10.50.4.6");
    public static final String WITNESS_HOST = "10.90.0.9";

    /** The backup media of the local storage: a second address of the first local server. */
    private static final String DEVICE_HOST = "10.10.11.45";

    /** Returns the layout of the named profile. */
    public static ClusterLayout of(String name) {
        DrillTopology servers = DrillTopology.of(name);
        return new ClusterLayout(name, servers.local(), servers.dr(), servers.witness());
    }

    /** Every server, the local ones first. */
    public List<String> servers() {
        return serversBySite().stream().flatMap(List::stream).toList();
    }

    /** Returns the servers grouped by site. */
    public List<List<String>> serversBySite() {
        return Stream.of(local, dr, witness).filter(group -> !group.isEmpty()).toList();
    }

    /** A server's addresses, its own first. */
    public List<String> addresses(String server) {
        if (witness.contains(server)) {
            return List.of(WITNESS_HOST);
        }
        int i = local.indexOf(server);
        if (i < 0) {
            return List.of(DR_HOSTS.get(dr.indexOf(server)));
        }
        return i == 0 ? List.of(LOCAL_HOSTS.get(i), DEVICE_HOST) : List.of(LOCAL_HOSTS.get(i));
    }

    /** Returns the {@code init} options that select these addresses. */
    public String[] hostOptions() {
        List<String> options = new ArrayList<>(List.of(
                "--local",
                String.join(",", LOCAL_HOSTS.subList(0, local.size())),
                "--device",
                DEVICE_HOST,
                "--dr",
                String.join(",", DR_HOSTS.subList(0, dr.size()))));
        if (!witness.isEmpty()) {
            options.addAll(List.of("--witness", WITNESS_HOST));
        }
        return options.toArray(String[]::new);
    }
}
