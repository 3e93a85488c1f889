package io.holdfast.drill;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * The servers of a drill's cluster.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 *
 * @param profile {@code p2-small}, {@code p2}, {@code p3-small} or {@code p3}
 * @param local the local site's servers, starting with the one that commands contact
 * @param dr the DR site's servers
 * @param witness the witness at a third site; empty in P2
 * @param storages the number of storages at the local site; several form a pool
 */
public record DrillTopology(String profile, List<String> local, List<String> dr, List<String> witness, int storages) {
    private static final int MAX_STORAGES = 8;

    private static final List<String> LOCAL_HOSTS = List.of("127.10.11.44", "127.10.11.46", "127.10.11.47");
    private static final List<String> DR_HOSTS = List.of("127.50.4.4", "127.50.4.5", "127.50.4.6");
    private static final List<String> WITNESS_HOSTS = List.of("127.90.0.9");
    private static final int[] SERVER_PORTS = {8443, 8444, 8445, 9871, 9872, 9873};

    /** The critical client, which has a stand-in at DR. */
    public static final String CRITICAL_CLIENT = "crit";

    /** The client without a stand-in. */
    static final String OTHER_CLIENT = "noncrit";

    /** The listen addresses of the clients' agents. */
    public static final String CRITICAL_ADDRESS = "127.10.11.22:3456";

    static final String CRITICAL_DR_ADDRESS = "127.50.4.22:3456";
    public static final String OTHER_ADDRESS = "127.10.11.23:3456";

    /** The agents' folders as {@code client add} names them. */
    public static final String CRITICAL_AGENT = "crit-local";

    static final String CRITICAL_DR_AGENT = "crit-dr";
    static final String OTHER_AGENT = "noncrit-local";

    /**
     * The topology of a profile.
     *
     * @throws IllegalArgumentException when there is none of this name
     */
    public static DrillTopology of(String profile) {
        return switch (profile) {
            case "p2-small" -> new DrillTopology(profile, List.of("l1"), List.of("d1"), List.of());
            case "p2" -> new DrillTopology(profile, List.of("l1", "l2", "l3"), List.of("d1", "d2", "d3"), List.of());
            case "p3-small" -> new DrillTopology(profile, List.of("l1"), List.of("d1"), List.of("w1"));
            case "p3" -> new DrillTopology(profile, List.of("l1", "l2"), List.of("d1", "d2"), List.of("w1"));
            default ->
                throw new IllegalArgumentException(
                        "Unknown profile '%s'; expected p2-small, p2, p3-small or p3".formatted(profile));
        };
    }

    private DrillTopology(String profile, List<String> local, List<String> dr, List<String> witness) {
        this(profile, local, dr, witness, 1);
    }

    /** @throws IllegalArgumentException if the count is out of range */
    DrillTopology withStorages(int count) {
        if (count < 1 || count > MAX_STORAGES) {
            throw new IllegalArgumentException("A drill has 1 to " + MAX_STORAGES + " storages, not " + count + ".");
        }
        return new DrillTopology(profile, local, dr, witness, count);
    }

    /** Returns the name of the n-th storage node, counting from 1. */
    static String storageNode(int n) {
        return "l" + (LOCAL_HOSTS.size() + n);
    }

    static String storageHost(int n) {
        return "127.10.11." + (50 + n);
    }

    /** Whether a witness lets DR take over by itself. */
    boolean hasAutomaticFailover() {
        return !witness.isEmpty();
    }

    /** Every server, the local ones first. */
    List<String> servers() {
        List<String> all = new ArrayList<>(local);
        all.addAll(dr);
        all.addAll(witness);
        return all;
    }

    /** Fails if an address that the cluster needs is in use, for example by another drill. */
    public void requireFreeAddresses() throws DrillFailed {
        List<String> taken = new ArrayList<>();
        List<String> hosts = new ArrayList<>(LOCAL_HOSTS.subList(0, local.size()));
        hosts.addAll(DR_HOSTS.subList(0, dr.size()));
        hosts.addAll(WITNESS_HOSTS.subList(0, witness.size()));
        for (int n = 1; storages > 1 && n <= storages; n++) {
            hosts.add(storageHost(n));
        }
        for (String host : hosts) {
            for (int port : SERVER_PORTS) {
                addIfInUse(host, port, taken);
            }
        }
        addIfInUse("127.10.11.44", 6543, taken);
        addIfInUse("127.50.4.4", 3456, taken);
        addIfInUse(DrillPortalSetup.HOST, DrillPortalSetup.PORT, taken);
        for (String address : List.of(CRITICAL_ADDRESS, CRITICAL_DR_ADDRESS, OTHER_ADDRESS)) {
            int colon = address.indexOf(':');
            addIfInUse(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)), taken);
        }
        if (!taken.isEmpty()) {
            throw new DrillFailed(
                    "The drill needs loopback addresses that are in use: %s; is another drill running, or one that was kept with --keep?"
                            .formatted(String.join(", ", taken)));
        }
    }

    private static void addIfInUse(String host, int port, List<String> taken) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(host, port));
        } catch (IOException e) {
            taken.add(host + ":" + port);
        }
    }

    /** Returns the processes of the local site, which the drill kills. */
    List<String> localProcesses() {
        List<String> all = new ArrayList<>(local);
        all.add(agentProcessName(CRITICAL_AGENT));
        all.add(agentProcessName(OTHER_AGENT));
        return all;
    }

    public static String agentProcessName(String folder) {
        return "agent-" + folder;
    }

    /** The processes of the DR site: its servers, and the agent of the critical client's DR system. */
    List<String> drProcesses() {
        List<String> all = new ArrayList<>(dr());
        all.add(agentProcessName(CRITICAL_DR_AGENT));
        return all;
    }
}
