package io.holdfast.node.cli.keys;

import com.google.common.collect.Lists;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.enrolment.DedupDomainAssigner;
import io.holdfast.node.cli.enrolment.UnprotectedKeyOption;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.ClientRotation;
import io.holdfast.node.init.DomainEnrolmentKey;
import io.holdfast.node.init.RetiredDomainKeys;
import io.holdfast.node.init.UnlockedDomainKeys;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import io.holdfast.transport.tls.RevocationLookup;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Moves the clients of rotated keys to their new dedup domains, each with a new secret. Not thread-safe. */
final class DomainRotation {
    private static final int BATCH_SIZE = 200;

    private final ClusterClient cluster;
    private final KeyringEditor editor;
    private final Map<UUID, UnlockedDomainKeys> unlockedByDomain = new HashMap<>();

    /** @param saved the last write, if there was one */
    record Moved(int clients, Optional<Saved<?>> saved) {}

    private record Pending(ResourceView client, DomainKeyResource key, List<UUID> retired) {}

    DomainRotation(ClusterClient cluster, KeyringEditor editor) {
        this.cluster = cluster;
        this.editor = editor;
    }

    /** Whether a rotation has replaced only some keys, or left a client with a retired one. */
    boolean isUnfinished() throws IOException {
        return editor.hasKeysToReplace() || !pendingClients().isEmpty();
    }

    private UnlockedDomainKeys unlock(DomainKeyResource key) throws IOException {
        UnlockedDomainKeys known = unlockedByDomain.get(key.domain());
        if (known == null) {
            known = editor.unlock(key);
            unlockedByDomain.put(key.domain(), known);
        }
        return known;
    }

    private List<Pending> pendingClients() throws IOException {
        Map<String, Resource> keys = new HashMap<>();
        editor.keys().forEach(view -> keys.put(view.name(), view.toResource()));
        Map<UUID, List<UUID>> retired = RetiredDomainKeys.domainsBySuccessor(keys.values());
        List<Pending> pending = new ArrayList<>();
        for (ResourceView view : cluster.write(api -> api.resources(Resource.Type.CLIENT.word()))) {
            Resource client = view.toResource();
            Resource named = keys.get(ClientResource.of(client).domainKey());
            if (named != null && retired.containsKey(named.id())) {
                DomainKeyResource key = DomainKeyResource.of(named);
                if (!ClientRotation.isInDomain(client, key.domain(), unlock(key))) {
                    pending.add(
                            new Pending(view, key, retired.getOrDefault(named.id(), List.of())));
                }
            }
        }
        return pending;
    }

    Moved moveClients(UnprotectedKeyOption unprotected) throws IOException {
        Optional<Saved<?>> saved = editor.replaceKeys();
        Map<UUID, UnlockedDomainKeys> all = new HashMap<>();
        for (ResourceView view : editor.keys()) {
            DomainKeyResource key = DomainKeyResource.of(view.toResource());
            all.put(key.domain(), unlock(key));
            if (!RetiredDomainKeys.isRetired(view.toResource())) {
                DomainEnrolmentKey.of(key.domain(), unlock(key)).save(cluster.context().identity());
            }
        }
        RevocationLookup revoked = RevokeSupport.fetchRevocations(cluster);
        ClientRotation rotation = new ClientRotation(all, cluster.identity(), new SecureRandom());
        List<Pending> pending = pendingClients();
        for (List<Pending> batch : Lists.partition(pending, BATCH_SIZE)) {
            List<ResourceView> moved = new ArrayList<>();
            for (Pending one : batch) {
                Resource client = one.client().toResource();
                Resource rotated =
                        rotation.rotate(
                                client,
                                one.retired(),
                                one.key().domain(),
                                DedupDomainAssigner.agentPublicKeys(client, revoked));
                moved.add(
                        ResourceView.of(unprotected.markPending(rotated), one.client().version()));
            }
            saved = Optional.of(cluster.putAll(moved));
        }
        return new Moved(pending.size(), saved);
    }
}
