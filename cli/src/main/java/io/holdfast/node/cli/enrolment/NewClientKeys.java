package io.holdfast.node.cli.enrolment;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.init.DomainEnrolmentKey;
import io.holdfast.standard.ClientResource;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Creates the keys of many new clients. */
public final class NewClientKeys {
    private final Map<String, DomainEnrolmentKey> enrolmentKeys = new HashMap<>();
    private final SecureRandom random = new SecureRandom();

    /** Loads the enrolment key of each of the clients' dedup domains once, since that may prompt for the passphrase and takes a second. */
    public NewClientKeys(ClusterClient cluster, List<ResourceView> clients, @Nullable Path passphraseFile)
            throws IOException {
        DedupDomainAssigner domains = new DedupDomainAssigner(cluster, passphraseFile);
        for (String name :
                clients.stream().map(NewClientKeys::domainKey).distinct().toList()) {
            enrolmentKeys.put(name, AgentEnroller.enrolmentKey(cluster, domains.requireKey(name), passphraseFile));
        }
    }

    private static String domainKey(ResourceView client) {
        return ClientResource.of(client.toResource()).domainKey();
    }

    public ClientKeys generate(ResourceView client) {
        return Objects.requireNonNull(enrolmentKeys.get(domainKey(client))).createClientKeys(client.id(), random);
    }

    /** Runs in parallel, since key generation is most of the work of adding clients. */
    public Map<UUID, ClientKeys> generate(List<ResourceView> clients) {
        return clients.parallelStream().collect(Collectors.toMap(ResourceView::id, this::generate));
    }
}
