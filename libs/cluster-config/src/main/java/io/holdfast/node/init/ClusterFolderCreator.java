package io.holdfast.node.init;

import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.CronSchedule;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.OperatorResource;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Retention;
import io.holdfast.standard.Rights;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Creates a cluster's folder from a {@link ClusterPlan}: everything that its nodes and its operator
 * need before the first start. Each {@code nodes/<id>} may be moved to its machine as it is.
 *
 * <pre>
 * DIR/root                              root authority, sealed under the passphrase; store it offline
 * DIR/ca                                issuer of nodes, storages, operators; sealed under the passphrase
 * DIR/mbr.json                          Master Backup Record, signed with the cluster's key
 * DIR/resources.json                    what the first leader loads
 * DIR/nodes/ID/node.yml, mbr.json, resources.json (local nodes), data/role.json,
 *              identity/, storage-identity/, rehearsal-identity/, issuer/ (certifies agents alone),
 *              ca/ (a copy of the sealed one, so that it outlives a site)
 * DIR/operator/context.json, identity/  for the command
 * DIR/agents/NAME-local, NAME-dr        later, by client add
 * </pre>
 */
public final class ClusterFolderCreator {
    /** The name of the domain key that every new cluster starts with. */
    public static final String DEFAULT_DOMAIN_KEY = "main-key";

    public static final String DEFAULT_GROUP = "standard";

    /** The lifetime of node, storage and operator certificates. */
    public static final Duration MEMBER_VALIDITY = Duration.ofDays(2 * 365);

    public static final Duration FIRST_USER_LINK_TTL = Duration.ofHours(24);

    /** As long as an operator's expiry waits anyway, so that it keeps no space from being freed. */
    public static final String DEFAULT_LOCK = "P7D";

    private static final Duration DEFAULT_CRITICAL_RPO = Duration.ofHours(4);
    private static final String DEFAULT_REHEARSAL_CRON = "0 4 * * 0";
    private static final Duration AUTHORITY_VALIDITY = Duration.ofDays(10 * 365);
    private static final Duration DEFAULT_RETENTION = Duration.ofDays(35);
    private static final String DEFAULT_DEVICE_LOCATION = "/mtree/backup";

    private final InstantSource clock;
    private final SecureRandom random;
    private Optional<AccountToken> firstUserToken = Optional.empty();
    private Duration lock = Duration.ZERO;

    public ClusterFolderCreator(InstantSource clock, SecureRandom random) {
        this.clock = clock;
        this.random = random;
    }

    /** Seeds the cluster with a console administrator, and returns the token for that user's link. */
    public AccountToken inviteFirstUser() {
        firstUserToken = Optional.of(new AccountToken(newId(), SealingKey.random(random)));
        return firstUserToken.get();
    }

    /** Gives the built-in policy a retention lock. */
    public void lockBackupsFor(Duration lock) {
        this.lock = lock;
    }

    /** The name of the first user, which must not be the first operator's. */
    public static String firstUserName(String operator) {
        return operator.equals("admin") ? "administrator" : "admin";
    }

    /**
     * Writes the whole cluster folder, and deletes it again on failure.
     *
     * @param folder must be absent or empty
     * @param operator the name in the operator's certificate
     * @param passphrase protects the keys; neither retained nor wiped
     * @return the MBR that was written
     */
    public Mbr create(Path folder, ClusterPlan plan, String operator, char[] passphrase) throws IOException {
        if (ClusterFolderLayout.isOccupied(folder)) {
            throw new IOException(
                    "Folder %s is not empty, and a cluster is never written over another one. Choose a new folder, or remove this one yourself."
                            .formatted(folder));
        }
        try {
            return write(folder, plan, operator, passphrase);
        } catch (IOException | RuntimeException e) {
            ClusterFolderLayout.deleteRecursively(folder);
            throw e;
        }
    }

    private Mbr write(Path folder, ClusterPlan plan, String operator, char[] passphrase) throws IOException {
        UUID cluster = UUID.randomUUID();
        UUID lineage = UUID.randomUUID();
        Mbr mbr = new Mbr(
                cluster,
                plan.name(),
                plan.profile(),
                plan.sites().stream().collect(Collectors.toMap(site -> site, plan::nodes)),
                "raft:" + lineage,
                ClusterPlan.catalogName(Site.LOCAL),
                Mbr.METHODS_ON_NODES,
                new Epoch(1, Site.LOCAL),
                lineage,
                Chunking.DEFAULT);
        List<Resource> resources = seedResources(plan, operator, passphrase);

        KeyPair clusterKey = CertificateAuthority.generateKeyPair(random);
        String mbrText = MbrFormat.print(mbr, clusterKey.getPrivate());

        ClusterFolderLayout.createPrivateFolder(folder);
        CertificateAuthority root = CertificateAuthority.createRoot(cluster, AUTHORITY_VALIDITY, clock, random);
        root.seal(ClusterFolderLayout.rootCaFolder(folder), passphrase);
        CertificateAuthority memberCa = root.createMemberIssuer("members", AUTHORITY_VALIDITY);
        memberCa.seal(ClusterFolderLayout.memberCaFolder(folder), passphrase);
        NodeCredentialIssuer credentialIssuer = new NodeCredentialIssuer(memberCa, RevocationLookup.NONE, clock);
        MbrRecoveryKeys keys = MbrRecoveryKeys.of(EscrowedFiles.readMemberCa(folder), cluster, clusterKey, random);
        DurableFile.writePrivate(
                folder.resolve("mbr.json"),
                (mbrText + MbrFormat.keysLine(keys.toJson())).getBytes(StandardCharsets.UTF_8));
        Path operatorIdentity = folder.resolve("operator/identity");
        memberCa.enrol(PeerIdentity.OPERATOR_ROLE, operator, MEMBER_VALIDITY, List.of())
                .save(operatorIdentity);
        enrolmentKey(resources, passphrase).save(operatorIdentity);
        if (firstUserToken.isPresent()) {
            resources.add(firstUserAccount(firstUserToken.get(), memberCa, operator, operatorIdentity));
        }
        String seed = ResourceSeedFile.print(resources);
        ClusterFolderLayout.writeNewFile(folder.resolve("resources.json"), seed);

        for (Site site : plan.sites()) {
            for (NodeAddress node : plan.nodes(site)) {
                new NodeFolderInitializer(mbr, clusterKey, node.id(), plan.storagePort(site), plan.deviceAddress(site))
                        .write(
                                ClusterFolderLayout.nodeFolder(folder, node.id()),
                                credentialIssuer,
                                site == Site.LOCAL ? Optional.of(seed) : Optional.empty());
                EscrowedFiles.readMemberCa(folder)
                        .forSite(site)
                        .save(ClusterFolderLayout.nodeFolder(folder, node.id()));
            }
        }

        ClusterFolderLayout.writeNewFile(
                ClusterFolderLayout.contextFile(folder),
                OperatorContext.print(cluster, plan.name(), operator, "identity", "..", OperatorContext.nodesOf(mbr)));
        return mbr;
    }

    private Resource firstUserAccount(AccountToken link, CertificateAuthority memberCa, String operator, Path identity)
            throws IOException {
        String name = firstUserName(operator);
        MemberCredentials user = memberCa.enrol(PeerIdentity.OPERATOR_ROLE, name, MEMBER_VALIDITY, List.of());
        return UserAccount.create(link.account(), name, user.chain(), operator)
                .withInvitationLink(
                        link,
                        clock.instant().plus(FIRST_USER_LINK_TTL),
                        AccountSecrets.of(user.key(), identity),
                        random)
                .toResource();
    }

    private static DomainEnrolmentKey enrolmentKey(List<Resource> resources, char[] passphrase) throws IOException {
        DomainKeyResource key = resources.stream()
                .filter(r -> r.type() == Resource.Type.DOMAIN_KEY)
                .map(DomainKeyResource::of)
                .findFirst()
                .orElseThrow();
        try {
            return DomainEnrolmentKey.of(key.domain(), UnlockedDomainKeys.open(key, passphrase));
        } catch (WrongPassphrase e) {
            throw new IllegalStateException("The passphrase does not decrypt the keys just written", e);
        }
    }

    private UUID newId() {
        return Uuid7.of(clock.millis(), random);
    }

    private List<Resource> seedResources(ClusterPlan plan, String operator, char[] passphrase) {
        List<Resource> resources = new ArrayList<>();
        resources.add(new DeviceResource(
                        "backup-media", plan.localDevice(), plan.storage(Site.LOCAL), DEFAULT_DEVICE_LOCATION)
                .toResource(newId()));
        boolean hasDr = !plan.dr().isEmpty();
        for (Site site : hasDr ? List.of(Site.LOCAL, Site.DR) : List.of(Site.LOCAL)) {
            resources.add(new CatalogResource(ClusterPlan.catalogName(site), plan.catalog(site), site == Site.DR)
                    .toResource(newId()));
        }
        if (hasDr) {
            resources.add(new ReplicationResource(plan.storage(Site.LOCAL), plan.storage(Site.DR)).toResource(newId()));
            resources.add(new ReplicationResource(Endpoint.ofHost(plan.localDevice()), Endpoint.ofHost(plan.drDevice()))
                    .toResource(newId()));
            resources.add(new ReplicationResource(plan.catalog(Site.LOCAL), plan.catalog(Site.DR)).toResource(newId()));
        }
        resources.add(new ScheduleResource("nightly", CronSchedule.parse(plan.cron()), ZoneOffset.UTC, "incremental")
                .toResource(newId()));
        resources.add(new ScheduleResource(
                        "weekly-rehearsal",
                        CronSchedule.parse(DEFAULT_REHEARSAL_CRON),
                        ZoneOffset.UTC,
                        ScheduleResource.REHEARSAL)
                .toResource(newId()));
        resources.add(new PolicyResource(
                        "keep-35-days",
                        Retention.of(DEFAULT_RETENTION),
                        Optional.empty(),
                        false,
                        PolicyResource.GreenAt.DR_DATA,
                        lock,
                        Optional.empty(),
                        Optional.empty(),
                        PolicyResource.USUAL_SHRINK,
                        Optional.empty(),
                        false,
                        Optional.of(DEFAULT_CRITICAL_RPO),
                        Optional.empty())
                .toResource(newId()));
        resources.add(new GroupResource(DEFAULT_GROUP, "nightly", "keep-35-days", "backup-media").toResource(newId()));
        resources.add(new OperatorResource(
                        operator,
                        clock.instant()
                                .plus(MEMBER_VALIDITY)
                                .truncatedTo(ChronoUnit.SECONDS)
                                .toString(),
                        operator,
                        Rights.ADMINISTRATOR)
                .toResource(newId()));
        UUID domain = UUID.randomUUID();
        resources.add(UnlockedDomainKeys.create(DEFAULT_DOMAIN_KEY, domain, passphrase, random)
                .toResource(newId()));
        return resources;
    }
}
