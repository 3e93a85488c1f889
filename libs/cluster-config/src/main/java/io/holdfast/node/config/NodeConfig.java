package io.holdfast.node.config;

import io.holdfast.common.config.ConfigException;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A node's configuration, {@code node.yml}: complete and consistent in itself, defaults filled in, paths absolute. All other
 * settings are in the MBR and the resource DB.
 *
 * <p>The YAML, with every key ({@code ?} marks optional ones and shows the default):
 *
 * <pre>{@code
 * node: l1                       # name of this node in the MBR
 * site: local                    # local, dr or witness
 * roles: [backup-server, catalog-server, storage]
 * mbr: mbr.json                  # paths are relative to this file's folder
 * identity: identity             # ca.pem, cert.pem, key.pem of role node; cluster-key.pem, cluster-pub.pem
 * storageIdentity: storage-identity   # with role storage: the same of role storage
 * rehearsalIdentity: rehearsal-identity   # ? the same of role rehearsal: it can hold a sandbox
 * issuer: issuer                 # ? certifies recorded agents: ca.pem, cert.pem, key.pem
 * data: data                     # everything this node writes
 * seed: resources.json           # ? resources that the very first leader loads
 * listen:
 *   host: 127.10.11.44
 *   rest: 8443                   # ? 8443
 *   raft: 9871                   # ? 9871
 *   site: 9872                   # ? 9872
 *   catalog: 9873                # with role catalog-server; ? 9873
 *   storage: 6543                # with role storage: its media agent; ? 3456
 * devices: [127.10.11.45]        # with role storage: the IP addresses it owns as backup media
 * streams: 100                   # ? with role storage: maximum concurrent backups; derived from heap and cores
 * catalog:                       # with role catalog-server
 *   name: main                   # of its catalog resource
 *   database: sqlite             # ? sqlite (a file below data), or mariadb
 *   url: jdbc:mariadb://HOST:PORT/DATABASE      # with mariadb
 *   user: holdfast                              # with mariadb
 *   passwordFile: catalog-password              # with mariadb
 * raft:                          # ?
 *   electionMinMillis: 500       # ? 500
 *   electionMaxMillis: 1000      # ? 1000
 * replication:                   # ?
 *   degradeSeconds: 10           # ? how long the other site may be silent before writes stop waiting for it
 *   stableSeconds: 2             # ? how long it must be in sync before writes wait for it again
 * collection:                    # ? garbage collection
 *   graceSeconds: 86400          # ? between the two marks that a chunk needs before it is deleted
 *   everySeconds: 21600          # ? how often retention is applied and stores are marked
 *   undeleteSeconds: 604800      # ? how long a manual expiry can be undone; 0 disables that
 *   sessionSeconds: 1800         # ? idle timeout of a storage session, which pins its chunks until then
 * certificates:                  # ? of agents
 *   agentSeconds: 7776000        # ? their life, 90 days; renewed when two thirds are over
 *   everySeconds: 3600           # ? how often each agent's certificate is checked
 * }</pre>
 *
 * @param file where it was read from
 * @param node name of this node in the MBR
 * @param site the node's site
 * @param roles what it does
 * @param mbr this node's copy of the MBR, which it rewrites
 * @param identity folder with its certificate of role {@code node} and the cluster's key
 * @param storageIdentity folder with the certificate of role {@code storage}; with that role
 * @param rehearsalIdentity folder with the certificate of role {@code rehearsal}
 * @param issuer folder with the authority that may certify agents alone
 * @param data folder for everything that it writes
 * @param seed resources that the very first leader loads
 * @param listen where it listens
 * @param devices IP addresses that its storage owns as backup media
 * @param streams the maximum number of concurrent backups; empty to derive it from the hardware
 * @param catalog its catalog; with role {@code catalog-server}
 * @param raft timeouts
 * @param replication when writes wait for the other site
 * @param collection garbage collection settings
 * @param certificates settings for agent certificates
 */
public record NodeConfig(
        Path file,
        String node,
        Site site,
        Set<String> roles,
        Path mbr,
        Path identity,
        Optional<Path> storageIdentity,
        Optional<Path> rehearsalIdentity,
        Optional<Path> issuer,
        Path data,
        Optional<Path> seed,
        Listen listen,
        Set<String> devices,
        OptionalInt streams,
        Optional<Catalog> catalog,
        Raft raft,
        Replication replication,
        Collection collection,
        Certificates certificates) {
    /** Runs backups, keeps MBR and resource DB, serves REST. */
    public static final String BACKUP_SERVER_ROLE = "backup-server";

    /** Serves a catalog. */
    public static final String CATALOG_SERVER_ROLE = "catalog-server";

    /** Embeds a storage media agent. */
    public static final String STORAGE_ROLE = "storage";

    /** Votes and stores no backup. */
    public static final String WITNESS_ROLE = "witness";

    public static final int DEFAULT_STORAGE_PORT = 3456;

    /** Every role, sorted. */
    public static final List<String> ROLES =
            List.of(BACKUP_SERVER_ROLE, CATALOG_SERVER_ROLE, STORAGE_ROLE, WITNESS_ROLE);

    public NodeConfig {
        roles = sortedCopy(roles);
        devices = sortedCopy(devices);
    }

    private static SortedSet<String> sortedCopy(Set<String> set) {
        return java.util.Collections.unmodifiableSortedSet(new TreeSet<>(set));
    }

    /**
     * Where a node listens.
     *
     * @param host IP address or host name to bind, and to be dialled at
     * @param rest REST API and health
     * @param raft Raft
     * @param site site RPC
     * @param catalog catalog RPC; with role catalog-server
     * @param storage storage media agent; with role storage
     */
    public record Listen(String host, int rest, int raft, int site, OptionalInt catalog, OptionalInt storage) {
        public Endpoint endpointAt(int port) {
            return Endpoint.of(host, port);
        }
    }

    /**
     * A catalog and its database.
     *
     * @param name of its catalog resource
     * @param mariaDb where the database is; empty for the embedded one, a file below {@code data}
     */
    public record Catalog(String name, Optional<MariaDb> mariaDb) {}

    /**
     * A MariaDB database.
     *
     * @param url {@code jdbc:mariadb://...}
     * @param user who logs on
     * @param passwordFile a file whose first line is the password
     */
    public record MariaDb(String url, String user, Path passwordFile) {}

    /** Raft's election timeout is drawn from this range. */
    public record Raft(Duration electionMin, Duration electionMax) {}

    /**
     * Controls when writes wait for the other site.
     *
     * @param degradeAfter how long it may be silent before writes are acknowledged without it
     * @param stableFor how long it must be in sync before writes wait for it again
     */
    public record Replication(Duration degradeAfter, Duration stableFor) {}

    /**
     * Garbage collection settings.
     *
     * @param grace the time between the two marks that a chunk in this node's store needs before it is deleted
     * @param interval how often this node, as leader, applies retention and marks stores
     * @param undelete how long this node, as leader, lets an operator undo an expiry, a hold release, a shortened policy or
     *     declaring a site lost
     * @param sessionIdle the idle timeout of storage sessions; a killed process's session pins its chunks until then
     */
    public record Collection(Duration grace, Duration interval, Duration undelete, Duration sessionIdle) {}

    /**
     * Settings for agent certificates.
     *
     * @param validity a certificate's lifetime; it is renewed after two thirds of it
     * @param checkInterval how often each agent's certificate is checked
     */
    public record Certificates(Duration validity, Duration checkInterval) {}

    public boolean hasRole(String role) {
        return roles.contains(role);
    }

    /** Exists while {@code holdfast node move} rewrites this node's files, and holds the new host. */
    public Path moveFile() {
        return data.resolve("moving");
    }

    /** The durable role of this node's site: {@code role.json} below {@link #data()}. */
    public Path roleFile() {
        return data.resolve("role.json");
    }

    /**
     * Reads a configuration.
     *
     * @throws ConfigException with every problem at once, each with its line
     * @throws IOException when the file cannot be read
     */
    public static NodeConfig load(Path file) throws IOException, ConfigException {
        return NodeConfigReader.read(file.toAbsolutePath().normalize(), Optional.empty());
    }

    /** Like {@link #load(Path)}, but overrides the configured MBR file. */
    static NodeConfig load(Path file, Path mbr) throws IOException, ConfigException {
        return NodeConfigReader.read(file.toAbsolutePath().normalize(), Optional.of(mbr));
    }
}
