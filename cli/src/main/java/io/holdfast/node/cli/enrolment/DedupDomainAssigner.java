package io.holdfast.node.cli.enrolment;

import io.holdfast.agent.orders.DomainMoveOrderCrypto;
import io.holdfast.common.TerminalEscaper;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.DomainKeySupport;
import io.holdfast.node.cli.support.Passphrase;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.cli.support.Terminal;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.init.DomainEnrolmentKey;
import io.holdfast.node.init.DomainKeyOpener;
import io.holdfast.node.init.RetiredDomainKeys;
import io.holdfast.node.resourcefile.ApplyPlan;
import io.holdfast.node.resourcefile.ClientDefaults;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.CertifiedRights;
import io.holdfast.transport.tls.RevocationLookup;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Assigns clients to dedup domains during one command: looks up keys, creates private ones, and signs moves. */
public final class DedupDomainAssigner {
    public static final String DOMAIN_KEY_FIELD = "domainKey";

    /** The options of {@code client set}. */
    public static final class Options {
        @Option(
                names = "--private",
                description =
                        "Move it to a dedup domain of its own, with a new key private-NAME. Needs the passphrase.")
        public boolean isPrivate;

        @Option(
                names = "--passphrase-file",
                paramLabel = "FILE",
                description =
                        "First line: the passphrase. For a new dedup domain, or one of which this operator has no share.")
        public @Nullable Path passphraseFile;

        public @Mixin UnprotectedKeyOption unprotected = new UnprotectedKeyOption();
    }

    private final ClusterClient cluster;
    private final @Nullable Path passphraseFile;
    private final Map<String, DomainEnrolmentKey> enrolmentKeys = new HashMap<>();

    public DedupDomainAssigner(ClusterClient cluster, @Nullable Path passphraseFile) {
        this.cluster = cluster;
        this.passphraseFile = passphraseFile;
    }

    private List<Resource> fetchResources(Resource.Type type) {
        return cluster.resources(type).stream().map(ResourceView::toResource).toList();
    }

    /** @throws CliException when there is no such key, or a rotation has retired it */
    public Resource requireKey(String name) {
        List<Resource> keys = fetchResources(Resource.Type.DOMAIN_KEY).stream()
                .filter(key -> !RetiredDomainKeys.isRetired(key))
                .toList();
        List<String> names = keys.stream().map(Resource::name).toList();
        if (!names.contains(name)) {
            throw CliException.failed(
                    "There is no domain key " + name + ".",
                    CliFormat.available(names) + " To create it: holdfast key add " + TerminalEscaper.shellQuote(name));
        }
        return keys.get(names.indexOf(name));
    }

    /** Sets the {@code domainKey} field to the name of the client's private domain key. */
    public static void putPrivateKeyField(Map<String, String> fields, String client) {
        if (fields.putIfAbsent(DOMAIN_KEY_FIELD, privateKeyName(client)) != null) {
            throw CliException.usage("--private and --domain-key cannot be combined.", "Use only one of them.");
        }
    }

    private static String privateKeyName(String client) {
        return "private-" + client;
    }

    /** Creates a client's private domain key. Reuses one left by an interrupted command, unless another client uses or used it. */
    public void createPrivateKey(String client) throws IOException {
        String name = privateKeyName(client);
        Optional<Resource> existing = fetchResources(Resource.Type.DOMAIN_KEY).stream()
                .filter(key -> key.name().equals(name))
                .findFirst();
        if (existing.isEmpty()) {
            requireAdministrator("create a dedup domain");
            createKeys(List.of(name));
            return;
        }
        UUID domain = DomainKeyResource.of(existing.get()).domain();
        for (Resource other : fetchResources(Resource.Type.CLIENT)) {
            if (!other.name().equals(client)
                    && (ClientResource.of(other).domainKey().equals(name)
                            || DedupDomainMoveFields.hasLeft(other, domain))) {
                throw CliException.failed(
                        "Key %s would not be private: client %s has or had it. Nothing was changed."
                                .formatted(name, other.name()),
                        "Create another with 'holdfast key add NAME', and name it with --domain-key.");
            }
        }
    }

    /**
     * Puts each new client of a data owner into that owner's dedup domain, and creates the missing keys. The caller's own clients
     * and those of operators stay together.
     *
     * @param chosen the names of the clients for which the user has chosen a domain
     */
    public List<ResourceView> withOwnersDomains(List<ResourceView> added, Set<String> chosen) throws IOException {
        Set<String> owners = new TreeSet<>();
        added.stream().filter(client -> !chosen.contains(client.name())).forEach(client -> owners.add(ownerOf(client)));
        owners.remove(cluster.context().operator());
        if (owners.isEmpty()) {
            return added;
        }
        fetchResources(Resource.Type.OPERATOR).forEach(operator -> owners.remove(operator.name()));
        Set<String> missing = new TreeSet<>();
        owners.forEach(owner -> missing.add(ClientDefaults.keyOfOwner(owner)));
        fetchResources(Resource.Type.DOMAIN_KEY).forEach(key -> missing.remove(key.name()));
        if (!missing.isEmpty()) {
            requireMayCreate(missing);
            createKeys(missing);
        }
        return added.stream()
                .map(client -> !chosen.contains(client.name()) && owners.contains(ownerOf(client))
                        ? client.with(DOMAIN_KEY_FIELD, ClientDefaults.keyOfOwner(ownerOf(client)))
                        : client)
                .toList();
    }

    private static String ownerOf(ResourceView client) {
        return ClientResource.of(client.toResource()).owner();
    }

    private void requireMayCreate(Set<String> keys) {
        if (isAdministrator() && (passphraseFile != null || Terminal.find().isPresent())) {
            return;
        }
        String first = keys.iterator().next();
        throw CliException.refused(
                "Another owner's clients get a dedup domain of their own, and creating its key (%s%s) needs an administrator and the passphrase. Nothing was changed."
                        .formatted(first, keys.size() > 1 ? ", and " + (keys.size() - 1) + " more" : ""),
                "%s. Or let them confirm guesses about other clients' data, and the reverse: --domain-key %s (in a file, domainKey)."
                        .formatted(
                                isAdministrator() ? "Add --passphrase-file FILE" : "Ask one to add the client",
                                ClusterFolderCreator.DEFAULT_DOMAIN_KEY));
    }

    private void createKeys(Collection<String> names) throws IOException {
        try (Passphrase passphrase = Passphrase.read(passphraseFile)) {
            DomainKeyOpener keys = DomainKeySupport.opener(cluster, passphrase.chars());
            var _ = DomainKeySupport.unlock(
                    DomainKeyResource.of(requireKey(ClusterFolderCreator.DEFAULT_DOMAIN_KEY)), keys);
            for (String name : names) {
                var _ = DomainKeySupport.createKey(cluster, name, keys);
            }
        }
    }

    private boolean isAdministrator() {
        return CertifiedRights.ofOrNone(cluster.identity().chain().getFirst()).may(Permission.ADMINISTER);
    }

    private void requireAdministrator(String action) {
        if (!isAdministrator()) {
            throw CliException.refused(
                    "Only an administrator may " + action + "; nothing was changed.", "Ask one to run this command.");
        }
    }

    public static boolean isMove(ApplyPlan.Change change) {
        return findMove(change).isPresent();
    }

    private static Optional<ApplyPlan.Difference> findMove(ApplyPlan.Change change) {
        return change.fields().stream()
                .filter(field -> change.kind() == EditableResourceType.CLIENT
                        && change.verb() == ApplyPlan.Verb.CHANGE
                        && field.key().equals(DOMAIN_KEY_FIELD))
                .findFirst();
    }

    /** Adds the signed move order for the agents if the change moves a client to another dedup domain. */
    public ApplyPlan.Change withMove(ApplyPlan.Change change, UnprotectedKeyOption unprotected) throws IOException {
        Optional<ApplyPlan.Difference> move = findMove(change);
        if (move.isEmpty()) {
            return change;
        }
        requireAdministrator("move a client to another dedup domain");
        Resource client = change.resource().toResource();
        String to = ClientResource.of(client).domainKey();
        String from = move.get().before().isEmpty()
                ? ClusterFolderCreator.DEFAULT_DOMAIN_KEY
                : move.get().before();
        DomainEnrolmentKey share = enrolmentKeys.get(to);
        if (share == null) {
            share = AgentEnroller.enrolmentKey(cluster, requireKey(to), passphraseFile);
            enrolmentKeys.put(to, share);
        }
        Resource moved = DedupDomainMoveFields.withMoveFrom(
                client,
                DomainKeyResource.of(requireKey(from)).domain(),
                share.createMoveOrder(
                        client,
                        agentPublicKeys(client, RevokeSupport.fetchRevocations(cluster)),
                        Optional.empty(),
                        cluster.identity()));
        return new ApplyPlan.Change(
                change.verb(),
                change.kind(),
                ResourceView.of(
                        unprotected.markPending(moved), change.resource().version()),
                change.fields());
    }

    /** The keys of a client's agents, without revoked ones: their holders must not learn the new secret. */
    public static List<PublicKey> agentPublicKeys(Resource client, RevocationLookup revocations) {
        return Stream.of(Site.values())
                .flatMap(site -> AgentPublicKey.findUnrevoked(client, site, revocations).stream())
                .map(AgentPublicKey::key)
                .toList();
    }

    /** Describes the effects of a change from {@link #withMove}, one per line; empty if it is not a move. */
    public static List<String> consequences(ApplyPlan.Change change) {
        if (findMove(change).isEmpty()) {
            return List.of();
        }
        Resource client = change.resource().toResource();
        String name = client.name();
        List<String> lines = new ArrayList<>();
        lines.add(
                "The next backup of %s is sent in full, unless it has backups in that domain already. Its older backups stay restorable."
                        .formatted(name));
        lines.add("Its agents get the new key when a node next reaches them.");
        for (Site site : ClientResource.of(client).drAddress().isPresent()
                ? List.of(Site.LOCAL, Site.DR)
                : List.of(Site.LOCAL)) {
            if (AgentPublicKey.of(client, site)
                    .flatMap(key -> DomainMoveOrderCrypto.slotFor(
                            DedupDomainMoveFields.latestMove(client).orElseThrow(), key.key()))
                    .isEmpty()) {
                lines.add(
                        "Its agent at %s has not joined, or is revoked. Join commands printed earlier have the old key; for new ones: holdfast client enrol %s"
                                .formatted(site.word(), name));
            }
        }
        return List.copyOf(lines);
    }
}
