package io.holdfast.node.cli.keys;

import com.google.common.collect.Lists;
import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.common.Retry;
import io.holdfast.node.api.HealthView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.DomainKeySupport;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.MemberCaOptions;
import io.holdfast.node.cli.support.OperatorKeyringFiles;
import io.holdfast.node.cli.support.PassphraseReader;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.DomainKeyOpener;
import io.holdfast.node.init.KeyringFolder;
import io.holdfast.node.init.KeyringSlots;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.init.RetiredDomainKeys;
import io.holdfast.node.init.UnlockedDomainKeys;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.auth.EncryptedKeyFile;
import java.io.IOException;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Changes a cluster's {@link Keyring}. Each change is one log entry, so an interrupted command leaves either the old passphrases or the
 * new ones. Not thread-safe.
 */
final class KeyringEditor {
    private static final Duration NODE_SYNC_TIMEOUT = Duration.ofSeconds(30);
    private static final int BATCH_SIZE = 100;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final ClusterClient cluster;
    private final char[] passphrase;
    private final SecureRandom random = new SecureRandom();
    private DomainKeyOpener opener;
    private CertificateAuthority memberCa;
    private final Keyring.Author author;
    private List<ResourceView> keys;
    private Keyring.Unlocked keyring;

    /** Verifies the passphrase without changing the cluster. The caller wipes it once done with the editor. */
    KeyringEditor(ClusterClient cluster, char[] passphrase) throws IOException {
        this.cluster = cluster;
        this.passphrase = passphrase;
        Path home = cluster.context().clusterDir();
        if (!new KeyringFolder(home).hasMemberCa()) {
            throw CliException.refused(
                    "Only an administrator can change passphrases, and there is no issuing CA in %s."
                            .formatted(ClusterFolderLayout.memberCaFolder(home)),
                    "Use an administrator's context: --context FILE.");
        }
        keys = cluster.write(api -> api.resources(Resource.Type.DOMAIN_KEY.word()));
        Epoch epoch = Epoch.parse(cluster.read(api -> api.health()).epoch());
        author = new Keyring.Author(
                cluster.context().operator(), InstantSource.system().instant(), epoch);
        OperatorKeyringFiles.installKeyring(cluster.context(), toDomainKey(keyringHolder()), epoch);
        opener = DomainKeyOpener.of(DomainKeySupport.toDomainKeys(keys), passphrase);
        Optional<Keyring.Unlocked> found;
        try {
            found = opener.unlockKeyring();
        } catch (WrongPassphrase e) {
            throw CliException.failed(
                    "The passphrase is none of the cluster's; nothing was changed.",
                    "If a change was interrupted, it may have been made: try the new passphrase."
                            + PassphraseReader.RAW_ADVICE);
        }
        memberCa = MemberCaOptions.open(ClusterFolderLayout.memberCaFolder(home), passphrase);
        keyring = found.orElseGet(() -> Keyring.create(
                cluster.context().cluster(),
                passphrase,
                EncryptedKeyFile.sealer(memberCa.credentials().key(), random),
                author,
                random));
    }

    private static DomainKeyResource toDomainKey(ResourceView view) {
        return DomainKeyResource.of(view.toResource());
    }

    private ResourceView keyringHolder() {
        return keys.stream()
                .filter(view -> view.name().equals(ClusterFolderCreator.DEFAULT_DOMAIN_KEY))
                .findFirst()
                .orElseThrow(() -> CliException.failed(
                        "There is no key %s; nothing was changed.".formatted(ClusterFolderCreator.DEFAULT_DOMAIN_KEY),
                        "See: holdfast key list."));
    }

    /** Returns the current keyring or, if the cluster has none yet, the one that will be created. */
    Keyring.Unlocked keyring() {
        return keyring;
    }

    CertificateAuthority memberCa() {
        return memberCa;
    }

    /** The cluster's domain keys, after this editor's writes. */
    List<ResourceView> keys() {
        return keys;
    }

    UnlockedDomainKeys unlock(DomainKeyResource key) throws IOException {
        return DomainKeySupport.unlock(key, opener);
    }

    /** Writes a keyring with a new master secret, a single passphrase, and the given member CA. */
    Saved<?> rotate(char[] newPassphrase, CertificateAuthority successor) throws IOException {
        migrateToMasterSecret();
        Optional<KeyPair> clusterKey =
                OperatorKeyringFiles.clusterKey(cluster.context().clusterDir(), memberCa);
        memberCa = successor;
        keyring = keyring.rotated(
                newPassphrase, EncryptedKeyFile.sealer(memberCa.credentials().key(), random), author, random);
        opener = DomainKeyOpener.of(keyring);
        Saved<?> saved = writeKeyring();
        if (clusterKey.isPresent()) {
            OperatorKeyringFiles.rekeyMbr(cluster.context(), clusterKey.get());
        }
        return saved;
    }

    RotationProgress progress() {
        return new RotationProgress(keys, keyring);
    }

    /**
     * Gives each of {@link RotationProgress#keysToReplace} a new dedup domain, after saving the old domain in a retired copy.
     *
     * @return the last write, if any
     */
    Optional<Saved<?>> replaceKeys() throws IOException {
        Optional<Saved<?>> saved = Optional.empty();
        Set<String> names = keys.stream().map(ResourceView::name).collect(Collectors.toSet());
        for (List<ResourceView> batch : Lists.partition(progress().keysToReplace(), BATCH_SIZE)) {
            List<ResourceView> writes = new ArrayList<>();
            for (ResourceView view : batch) {
                String retired = RetiredDomainKeys.retiredName(toDomainKey(view));
                if (!names.contains(retired)) {
                    Resource copy = KeyringSlots.sign(KeyringSlots.copyAs(toDomainKey(view), retired), memberCa)
                            .toResource(JobCommandSupport.newId());
                    writes.add(ResourceView.of(RetiredDomainKeys.markRetired(copy, view.id()), 0));
                }
                DomainKeyResource fresh = UnlockedDomainKeys.create(view.name(), UUID.randomUUID(), keyring, random);
                writes.add(signedUpdate(
                        view,
                        view.id().equals(keyringHolder().id())
                                ? KeyringSlots.withKeyring(fresh, keyring.keyring())
                                : fresh));
            }
            saved = Optional.of(write(writes));
        }
        return saved;
    }

    /** Returns the keyring's next revision, with a passphrase added or replaced. */
    Keyring.Unlocked withPassphrase(String name, char[] newPassphrase) {
        requireUnused(newPassphrase);
        return keyring.withPassphrase(name, newPassphrase, author, random);
    }

    /** Returns the keyring's next revision, with a passphrase removed. */
    Keyring.Unlocked withoutPassphrase(String name) {
        return keyring.withoutPassphrase(name, author);
    }

    /** Rejects a passphrase that is in use: if it had two names, removing one would not withdraw it. */
    void requireUnused(char[] newPassphrase) {
        Optional<String> name = nameOf(newPassphrase);
        if (name.isPresent()) {
            throw CliException.usage(
                    "The new passphrase is in use already, as %s; nothing was changed.".formatted(name.get()),
                    "Choose another one.");
        }
    }

    /** The name of a passphrase in the keyring; empty if it is not in it. */
    Optional<String> nameOf(char[] candidate) {
        try {
            return Optional.of(keyring.keyring().unlock(candidate).name());
        } catch (WrongPassphrase e) {
            return Optional.empty();
        }
    }

    /** Saves a revision as the cluster's keyring. */
    Saved<?> save(Keyring.Unlocked next) throws IOException {
        migrateToMasterSecret();
        keyring = next;
        return writeKeyring();
    }

    private Saved<?> writeKeyring() throws IOException {
        return write(List.of(signedUpdate(
                keyringHolder(), KeyringSlots.withKeyring(toDomainKey(keyringHolder()), keyring.keyring()))));
    }

    /**
     * Re-encrypts under the master secret the keys that are still encrypted with the passphrase itself, the keyring's holder
     * first. Safe to interrupt, since the same passphrase opens each key before and after.
     */
    private void migrateToMasterSecret() throws IOException {
        List<ResourceView> converted = new ArrayList<>();
        for (ResourceView view : keys) {
            DomainKeyResource key = toDomainKey(view);
            if (!KeyringSlots.isUnderMasterSecret(key)) {
                DomainKeyResource resealed = unlock(key).resealed(key, keyring, random);
                if (view.equals(keyringHolder())) {
                    converted.addFirst(signedUpdate(view, KeyringSlots.withKeyring(resealed, keyring.keyring())));
                } else {
                    converted.add(signedUpdate(view, resealed));
                }
            }
        }
        if (!converted.isEmpty()) {
            var _ = write(converted);
        }
        OperatorKeyringFiles.migrateRootKey(cluster.context().clusterDir(), passphrase, keyring);
    }

    private ResourceView signedUpdate(ResourceView old, DomainKeyResource next) {
        return ResourceView.of(KeyringSlots.sign(next, memberCa).toResource(old.id()), old.version());
    }

    private Saved<List<ResourceView>> write(List<ResourceView> views) throws IOException {
        Saved<List<ResourceView>> saved = cluster.putAll(views);
        List<ResourceView> next = new ArrayList<>(keys);
        for (ResourceView written : saved.result()) {
            next.removeIf(view -> view.id().equals(written.id()));
            next.add(written);
        }
        keys = next;
        OperatorKeyringFiles.installKeyring(
                cluster.context(), toDomainKey(keyringHolder()), Epoch.parse(saved.epoch()));
        return saved;
    }

    /**
     * Waits until the reachable nodes have the keyring in all their files.
     *
     * @return the ids of the nodes that have not confirmed it
     */
    List<String> awaitNodes() {
        List<OperatorContext.Node> nodes = nodesWithKeys(cluster);
        Retry retry = Retry.upTo(NODE_SYNC_TIMEOUT, POLL_INTERVAL);
        while (true) {
            List<ClusterClient.NodeHealth> behind = outdatedNodes(cluster, nodes, keyring.keyring());
            if (behind.stream().noneMatch(ClusterClient.NodeHealth::hasAnswered) || !retry.tryPause()) {
                return nodeIds(behind);
            }
        }
    }

    /** Returns all nodes except the witness. Uses the cluster status, because the context omits storage nodes. */
    static List<OperatorContext.Node> nodesWithKeys(ClusterClient cluster) {
        return cluster.status().members().stream()
                .map(m -> new OperatorContext.Node(m.node(), Site.ofWord(m.site()), Endpoint.parse(m.address())))
                .filter(node -> node.site() != Site.WITNESS)
                .toList();
    }

    /** The nodes that are not known to have this keyring in all their files. */
    static List<ClusterClient.NodeHealth> outdatedNodes(
            ClusterClient cluster, List<OperatorContext.Node> nodes, Keyring keyring) {
        return cluster.healthOfAll(nodes).stream()
                .filter(node -> {
                    HealthView health = node.health();
                    return health == null || !keyring.fingerprint().equals(health.keyring());
                })
                .toList();
    }

    static List<String> nodeIds(List<ClusterClient.NodeHealth> nodes) {
        return nodes.stream().map(node -> node.node().id()).sorted().toList();
    }
}
