package io.holdfast.node.cli.enrolment;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.DomainKeySupport;
import io.holdfast.node.cli.support.Passphrase;
import io.holdfast.node.cli.support.PassphraseReader;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.AgentFolderCreator;
import io.holdfast.node.init.DomainEnrolmentKey;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Enrols a client's agents: creates their keys, the client resource, and their certificates. */
public final class AgentEnroller {
    private AgentEnroller() {}

    /** Creates a new client's keys from this operator's enrolment key for the dedup domain, or else with the passphrase. */
    public static ClientKeys createInitialKeys(
            ClusterClient cluster, Resource client, Resource domainKey, @Nullable Path passphraseFile)
            throws IOException {
        Optional<DomainEnrolmentKey> share = DomainEnrolmentKey.load(
                cluster.context().identity(), DomainKeyResource.of(domainKey).domain());
        return passphraseFile == null && share.isPresent()
                ? share.get().createClientKeys(client.id(), new SecureRandom())
                : keysFromPassphrase(cluster, client, passphraseFile, true);
    }

    /** Returns the key needed to add clients to a dedup domain: the operator's own copy, or one derived with the passphrase. */
    public static DomainEnrolmentKey enrolmentKey(
            ClusterClient cluster, Resource domainKey, @Nullable Path passphraseFile) throws IOException {
        DomainKeyResource key = DomainKeyResource.of(domainKey);
        Optional<DomainEnrolmentKey> own =
                DomainEnrolmentKey.load(cluster.context().identity(), key.domain());
        if (passphraseFile == null && own.isPresent()) {
            return own.get();
        }
        try (Passphrase passphrase = Passphrase.read(passphraseFile)) {
            return DomainEnrolmentKey.of(
                    key.domain(),
                    DomainKeySupport.opener(cluster, passphrase.chars()).open(key));
        } catch (WrongPassphrase e) {
            throw CliException.failed(
                    "The passphrase does not open domain key %s; no client was added or moved."
                            .formatted(domainKey.name()),
                    PassphraseReader.CURRENT_ADVICE);
        }
    }

    /** Returns the endpoints that a roaming agent connects to first. It learns of other nodes from them. */
    public static List<Endpoint> dialInEndpoints(ClusterClient cluster) {
        return cluster.context().nodes().stream()
                .filter(node -> node.site() != Site.WITNESS)
                .map(node -> NodeAddress.dialIn(node.rest()))
                .toList();
    }

    public record Enrolled(Saved<ResourceView> stored, List<Path> folders) {}

    public static String startInstructions(List<Path> folders) {
        StringBuilder text = new StringBuilder("Start its agent");
        text.append(folders.size() == 1 ? ":\n" : "s, each on its own machine:\n");
        for (Path folder : folders) {
            text.append("  holdfast agent --config ").append(folder.resolve("agent.json"));
            text.append('\n');
        }
        return text.toString();
    }

    /** @param rotate whether the client gets a new secret */
    public static ClientKeys keysFromPassphrase(
            ClusterClient cluster, Resource client, @Nullable Path passphraseFile, boolean rotate) throws IOException {
        try (Passphrase passphrase = Passphrase.read(passphraseFile)) {
            return unlockKeys(
                    cluster, client, passphrase.chars(), rotate, "client " + client.name() + " was not enrolled");
        }
    }

    /** @param consequence ends the error message for a wrong passphrase, such as "nothing was imported" */
    public static ClientKeys unlockKeys(
            ClusterClient cluster, Resource client, char[] passphrase, boolean rotate, String consequence)
            throws IOException {
        return Objects.requireNonNull(new ExistingClientKeys(cluster)
                .unlock(List.of(client), passphrase, rotate, consequence)
                .get(client.id()));
    }

    /**
     * Creates the agents' keys locally, saves the client, then has a node issue the certificates. A refusal leaves nothing
     * behind.
     *
     * @param current the client at the version to replace. This rejects a concurrent enrolment: only one of two new secrets
     *     would be kept, and backups made with the other could not be recovered.
     */
    public static Enrolled enrol(
            ClusterClient cluster, @Nullable Path clusterDir, ResourceView current, ClientKeys keys)
            throws IOException {
        Resource client = current.toResource();
        Instant now = InstantSource.system().instant().truncatedTo(ChronoUnit.SECONDS);
        Instant since = RevokeSupport.fetchRevocations(cluster)
                .earliestNotBefore(PeerIdentity.AGENT_ROLE + "/" + client.id(), now);
        AgentFolderCreator.Agents agents = new AgentFolderCreator(
                        clusterDir == null ? cluster.context().clusterDir() : clusterDir,
                        cluster.identity().root(),
                        new SecureRandom())
                .createFolders(client.id(), ClientResource.of(client), dialInEndpoints(cluster));
        boolean isNew = false;
        try {
            agents.saveClientKeys(keys);
            isNew = cluster.resources(Resource.Type.CLIENT).stream().noneMatch(r -> r.id().equals(client.id()));
            ResourceView view = ResourceView.of(agents.addKeysTo(client, since), current.version());
            Saved<ResourceView> stored = cluster.put(view);
            agents.certify((id, site) -> Pem.certificates(
                    cluster.write(api -> api.certifyAgent(new CertificateApi.AgentToCertify(id, site.word())))));
            return new Enrolled(stored, agents.folders());
        } catch (CliException e) {
            agents.deleteFolders();
            throw e;
        } catch (ApiException e) {
            if (e.kind() != ApiException.Kind.UNKNOWN) {
                agents.deleteFolders();
                if (isNew) {
                    deleteQuietly(cluster, client.id());
                }
            }
            throw e;
        }
    }

    /** Deletes a new client, which is useless without its certificate. Best effort. */
    private static void deleteQuietly(ClusterClient cluster, UUID client) {
        try {
            cluster.write(api -> api.deleteResource(client));
        } catch (ApiException e) {
            // The client was never saved, or stays listed. The original error is more useful.
        }
    }
}
