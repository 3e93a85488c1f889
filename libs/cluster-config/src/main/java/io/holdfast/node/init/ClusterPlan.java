package io.holdfast.node.init;

import io.holdfast.node.api.Counts;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The plan of the cluster that {@code init} will create: names, hosts and ports. The first node of a site serves its catalog and
 * its storage; the others keep MBR and resource DB.
 *
 * @param name the cluster's display name
 * @param profile {@code p2-small}: one node a site; {@code p2}: three; {@code p3-small} and {@code p3}:
 *     one and two, and a witness at a third place; {@code one-site}: one or three, and no DR site yet
 * @param local hosts of the local site, in order
 * @param dr hosts of the DR site, in order
 * @param localStoragePort of the storage media agent on the first local host
 * @param drStoragePort the same on the first DR host
 * @param localDevice IP address that the local storage owns as backup media
 * @param drDevice the same at DR
 * @param cron when scheduled backups start, in UTC
 * @param witness host of the witness; empty without one
 */
public record ClusterPlan(
        String name,
        String profile,
        List<String> local,
        List<String> dr,
        int localStoragePort,
        int drStoragePort,
        String localDevice,
        String drDevice,
        String cron,
        Optional<String> witness) {
    private static final Map<String, Integer> SITE_SIZE_BY_PROFILE =
            Map.of("p2-small", 1, "p2", 3, "p3-small", 1, "p3", 2);

    public static final int REST_PORT = 8443;

    static final int RAFT_PORT = 9871;
    static final int SITE_PORT = 9872;

    public static final int CATALOG_PORT = 9873;

    public ClusterPlan {
        local = List.copyOf(local);
        dr = List.copyOf(dr);
        if (!name.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,62}")) {
            throw new FormatException("cluster name", name, "letters, digits, '.', '_' and '-', at most 63");
        }
        boolean oneSite = profile.equals(Mbr.ONE_SITE);
        Integer nodes = oneSite ? Integer.valueOf(local.size() == 1 ? 1 : 3) : SITE_SIZE_BY_PROFILE.get(profile);
        if (nodes == null) {
            throw new FormatException("profile", profile, "one-site, p2-small, p2, p3-small or p3");
        }
        requireHostCount(profile, "local", local, nodes);
        requireHostCount(profile, "dr", dr, oneSite ? 0 : nodes);
        if (hasWitness(profile) != witness.isPresent()) {
            throw new FormatException(
                    "--witness",
                    witness.orElse(""),
                    hasWitness(profile)
                            ? "a host at a third place, for profile " + profile
                            : "nothing for profile " + profile + "; p3 and p3-small have one");
        }
        Set<String> seen = new HashSet<>();
        for (String host : Stream.of(local.stream(), dr.stream(), witness.stream())
                .flatMap(h -> h)
                .toList()) {
            if (!Endpoint.ofHost(host).host().equals(host)) {
                throw new FormatException("host", host, Endpoint.ofHost(host).host());
            }
            if (!seen.add(host)) {
                throw new FormatException("list of hosts", host, "every host once");
            }
        }
    }

    public static boolean hasWitness(String profile) {
        return profile.equals("p3") || profile.equals("p3-small");
    }

    private static void requireHostCount(String profile, String site, List<String> hosts, int nodes) {
        if (hosts.size() != nodes) {
            throw new FormatException(
                    "--" + site, String.join(",", hosts), Counts.of(nodes, "host") + " for profile " + profile);
        }
    }

    /** Returns the example loopback hosts of a site, as many as the profile needs. */
    public static List<String> exampleHosts(String profile, Site site) {
        List<String> three = switch (site) {
            case LOCAL -> List.of("127.10.11.44", "127.10.11.46", "127.10.11.47");
            case DR -> List.of("127.50.4.4", "127.50.4.5", "127.50.4.6");
            case WITNESS -> List.of("127.90.0.9");
        };
        if (site == Site.WITNESS) {
            return hasWitness(profile) ? three : List.of();
        }
        if (site == Site.DR && profile.equals(Mbr.ONE_SITE)) {
            return List.of();
        }
        return three.subList(0, SITE_SIZE_BY_PROFILE.getOrDefault(profile, 1));
    }

    List<String> hosts(Site site) {
        return switch (site) {
            case LOCAL -> local;
            case DR -> dr;
            case WITNESS -> witness.stream().toList();
        };
    }

    /** The sites of this plan, each with at least one node. */
    public List<Site> sites() {
        return Stream.of(Site.values()).filter(s -> !hosts(s).isEmpty()).toList();
    }

    int storagePort(Site site) {
        return site == Site.LOCAL ? localStoragePort : drStoragePort;
    }

    String deviceAddress(Site site) {
        return site == Site.LOCAL ? localDevice : drDevice;
    }

    /** Name of the catalog resource that the site serves. */
    public static String catalogName(Site site) {
        return site == Site.LOCAL ? "main" : "dr-combined";
    }

    Endpoint storage(Site site) {
        return Endpoint.of(hosts(site).get(0), storagePort(site));
    }

    Endpoint catalog(Site site) {
        return Endpoint.of(hosts(site).get(0), CATALOG_PORT);
    }

    /** The nodes of a site as the MBR lists them: {@code l1}, {@code l2}, ..., {@code d1}, ... or {@code w1}. */
    public List<NodeAddress> nodes(Site site) {
        return nodes(site, hosts(site));
    }

    /** Assigns ids, ports and roles to a site's hosts. The first also serves the catalog and the storage. */
    public static List<NodeAddress> nodes(Site site, List<String> hosts) {
        List<NodeAddress> nodes = new ArrayList<>();
        for (String host : hosts) {
            nodes.add(new NodeAddress(
                    nodeId(site, nodes.size() + 1),
                    host,
                    REST_PORT,
                    RAFT_PORT,
                    SITE_PORT,
                    site == Site.WITNESS
                            ? Set.of(NodeConfig.WITNESS_ROLE)
                            : nodes.isEmpty()
                                    ? Set.of(
                                            NodeConfig.BACKUP_SERVER_ROLE,
                                            NodeConfig.CATALOG_SERVER_ROLE,
                                            NodeConfig.STORAGE_ROLE)
                                    : Set.of(NodeConfig.BACKUP_SERVER_ROLE)));
        }
        return nodes;
    }

    /** The name of a site's node; the first has number 1. */
    public static String nodeId(Site site, int number) {
        return site.word().charAt(0) + Integer.toString(number);
    }
}
