package io.holdfast.node.init;

import io.holdfast.agent.config.AgentConfig;
import io.holdfast.agent.config.ClientKeysFile;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.pki.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Creates the folders of a client's agents, one per site, in three steps: agent keys, which never leave the folders; data keys; and
 * certificates, once the cluster state has the client's public keys. The caller writes the resources.
 */
public final class AgentFolderCreator {
    private final Path clusterFolder;
    private final X509Certificate rootCertificate;
    private final SecureRandom random;

    public AgentFolderCreator(Path clusterFolder, X509Certificate rootCertificate, SecureRandom random) {
        this.clusterFolder = clusterFolder;
        this.rootCertificate = rootCertificate;
        this.random = random;
    }

    /** Certifies the key that the cluster state has for a client's agent at a site. */
    @FunctionalInterface
    public interface Certifier {
        /** Returns the agent's certificate chain, leaf first. */
        List<X509Certificate> certify(UUID client, Site site);
    }

    private record Agent(Site site, Path folder, KeyPair pair) {
        Path identityFolder() {
            return folder.resolve("identity");
        }
    }

    /**
     * Step 1: creates the folders, each with a new key and {@code agent.json}.
     *
     * @param nodes the nodes' dial-in endpoints, used only for a roaming client
     * @throws IOException if a folder cannot be written; all are removed again
     */
    public Agents createFolders(UUID id, ClientResource client, List<Endpoint> nodes) throws IOException {
        Agents agents = new Agents(id);
        try {
            agents.createAgentFolder(client.name(), Site.LOCAL, client.address(), client.roaming() ? nodes : List.of());
            if (client.drAddress().isPresent()) {
                agents.createAgentFolder(
                        client.name(), Site.DR, client.drAddress().get(), List.of());
            }
            return agents;
        } catch (IOException | RuntimeException e) {
            agents.deleteFolders();
            throw e;
        }
    }

    /** The agents of one client during enrolment. Not thread-safe. */
    public final class Agents {
        private final UUID client;
        private final List<Agent> agents = new ArrayList<>();
        private @Nullable ClientKeys keys;

        private Agents(UUID client) {
            this.client = client;
        }

        private void createAgentFolder(String name, Site site, Endpoint address, List<Endpoint> servers)
                throws IOException {
            Path folder = ClusterFolderLayout.agentFolder(clusterFolder, name + "-" + site.word());
            for (int suffix = 2; Files.exists(folder); suffix++) {
                folder = ClusterFolderLayout.agentFolder(clusterFolder, name + "-" + site.word() + "-" + suffix);
            }
            Agent agent = new Agent(site, folder, CertificateAuthority.generateKeyPair(random));
            agents.add(agent);
            ClusterFolderLayout.createPrivateFolder(agent.identityFolder());
            Pem.writeKey(agent.identityFolder().resolve("key.pem"), agent.pair().getPrivate());
            ClusterFolderLayout.writeNewFile(
                    folder.resolve("agent.json"),
                    AgentConfig.withServers(
                            AgentConfig.initialJson(CertificateAuthority.clusterOf(rootCertificate), address),
                            servers));
        }

        public List<Path> folders() {
            return agents.stream().map(Agent::folder).toList();
        }

        /** Step 2: saves the client's backup encryption keys in each agent's folder. */
        public void saveClientKeys(ClientKeys clientKeys) throws IOException {
            keys = clientKeys;
            for (Agent agent : agents) {
                ClientKeysFile.save(clientKeys, agent.identityFolder());
            }
        }

        /**
         * Adds the agents' public keys and the escrowed client secret to the client's resource.
         *
         * @param since the enrolment time, which must be later than any revocation
         */
        public Resource addKeysTo(Resource resource, Instant since) {
            Resource next = keys == null ? resource : EscrowedClientSecrets.withCurrentSecret(resource, keys);
            for (Agent agent : agents) {
                next = next.withOptional(
                        AgentPublicKey.fieldName(agent.site()),
                        new AgentPublicKey(
                                        since.truncatedTo(ChronoUnit.SECONDS),
                                        agent.pair().getPublic())
                                .toFieldValue());
            }
            return next;
        }

        /** Returns the requests that {@link #certify} will make. */
        public List<CertificateApi.AgentToCertify> certificateRequests() {
            return agents.stream()
                    .map(agent -> new CertificateApi.AgentToCertify(
                            client, agent.site().word()))
                    .toList();
        }

        /** Step 3, once the cluster state has the keys: writes the certificates. */
        public void certify(Certifier certifier) throws IOException {
            for (Agent agent : agents) {
                new MemberCredentials(
                                rootCertificate,
                                certifier.certify(client, agent.site()),
                                agent.pair().getPrivate())
                        .save(agent.identityFolder());
            }
        }

        public void deleteFolders() throws IOException {
            for (Agent agent : agents) {
                ClusterFolderLayout.deleteRecursively(agent.folder());
            }
        }
    }
}
