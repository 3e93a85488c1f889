package io.holdfast.node.cli.enrolment;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.node.api.Requests;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.DomainKeySupport;
import io.holdfast.node.cli.support.PassphraseReader;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.init.DomainEnrolmentKey;
import io.holdfast.node.init.DomainKeyOpener;
import io.holdfast.node.init.EscrowedClientSecrets;
import io.holdfast.node.init.UnlockedDomainKeys;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Provides the keys for new agents of existing clients. Fetches and opens each dedup domain's key once. Not thread-safe. */
public final class ExistingClientKeys {
    private final ClusterClient cluster;
    private final List<DomainKeyResource> allDomains;
    private final Map<String, DomainKeyResource> domainsByName = new HashMap<>();
    private final Map<UUID, UnlockedDomainKeys> opened = new HashMap<>();
    private final SecureRandom random = new SecureRandom();

    public ExistingClientKeys(ClusterClient cluster) {
        this.cluster = cluster;
        this.allDomains = cluster.resources(Resource.Type.DOMAIN_KEY, DomainKeyResource::of);
    }

    private DomainKeyResource domainOf(Resource client) {
        return domainsByName.computeIfAbsent(
                ClientResource.of(client).domainKey(),
                name -> DomainKeyResource.of(new DedupDomainAssigner(cluster, null).requireKey(name)));
    }

    /**
     * Replaces a secret that nothing depends on, which needs no passphrase. The caller must replace all the client's
     * invitations, since they carry the old secret.
     *
     * @return empty if an agent has joined, the client has backups or has changed its domain, or this operator cannot add clients to
     *     that domain
     */
    public Optional<ClientKeys> replaceIfUnused(Resource client) throws IOException {
        if (!AgentPublicKey.all(client).isEmpty()
                || DedupDomainMoveFields.latestMove(client).isPresent()) {
            return Optional.empty();
        }
        // An import makes backups without an agent.
        var anyBackup = new Requests.PieceFilter(client.id().toString(), 1, false, null);
        return DomainEnrolmentKey.load(
                        cluster.context().identity(), domainOf(client).domain())
                .filter(_ -> cluster.read(api -> api.pieces(anyBackup)).isEmpty())
                .map(share -> share.createNextKeys(client, random));
    }

    /**
     * Opens the clients' escrowed secrets.
     *
     * @param rotate whether each client also gets a new secret
     * @param consequence ends the error message for a wrong passphrase, such as "nothing was imported"
     * @return the keys, by client id
     */
    public Map<UUID, ClientKeys> unlock(List<Resource> clients, char[] passphrase, boolean rotate, String consequence)
            throws IOException {
        DomainKeyOpener opener = DomainKeySupport.opener(cluster, passphrase);
        Map<UUID, ClientKeys> keys = new HashMap<>();
        for (Resource client : clients) {
            DomainKeyResource domain = domainOf(client);
            try {
                List<RecoveryKey> former = new ArrayList<>();
                for (DomainKeyResource other : allDomains) {
                    if (DedupDomainMoveFields.hasLeft(client, other.domain())) {
                        former.add(open(opener, other).recoveryKey());
                    }
                }
                keys.put(
                        client.id(),
                        EscrowedClientSecrets.recoverKeys(
                                client, domain.domain(), open(opener, domain), former, rotate, random));
            } catch (WrongPassphrase e) {
                throw CliException.failed(
                        "The passphrase does not open domain key %s; %s.".formatted(domain.name(), consequence),
                        PassphraseReader.CURRENT_ADVICE);
            }
        }
        return keys;
    }

    private UnlockedDomainKeys open(DomainKeyOpener opener, DomainKeyResource domain)
            throws IOException, WrongPassphrase {
        UnlockedDomainKeys keys = opened.get(domain.domain());
        if (keys == null) {
            keys = opener.open(domain);
            opened.put(domain.domain(), keys);
        }
        return keys;
    }
}
