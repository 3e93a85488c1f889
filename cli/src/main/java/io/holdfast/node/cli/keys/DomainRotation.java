package io.holdfast.node.cli.keys;

import com.google.common.collect.Lists;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.enrolment.DedupDomainAssigner;
import io.holdfast.node.cli.enrolment.UnprotectedKeyOption;
import io.holdfast.node.cli.keys.RotationProgress.PendingClient;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.ClientRotation;
import io.holdfast.node.init.DomainEnrolmentKey;
import io.holdfast.node.init.RetiredDomainKeys;
import io.holdfast.node.init.UnlockedDomainKeys;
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

    /** @param saved the last write, if there was one */
    record Moved(int clients, Optional<Saved<?>> saved) {}

    DomainRotation(ClusterClient cluster, KeyringEditor editor) {
        this.cluster = cluster;
        this.editor = editor;
    }

    /** Whether a rotation has replaced only some keys, or left a client with a retired one. */
    boolean isUnfinished() throws IOException {
        return editor.progress().isUnfinished(clients());
    }

    private List<ResourceView> clients() {
        return cluster.write(api -> api.resources(Resource.Type.CLIENT.word()));
    }

    Moved moveClients(UnprotectedKeyOption unprotected) throws IOException {
        Optional<Saved<?>> saved = editor.replaceKeys();
        Map<UUID, UnlockedDomainKeys> all = new HashMap<>();
        for (ResourceView view : editor.keys()) {
            DomainKeyResource key = DomainKeyResource.of(view.toResource());
            UnlockedDomainKeys unlocked = editor.unlock(key);
            all.put(key.domain(), unlocked);
            if (!RetiredDomainKeys.isRetired(view.toResource())) {
                DomainEnrolmentKey.of(key.domain(), unlocked)
                        .save(cluster.context().identity());
            }
        }
        RevocationLookup revoked = RevokeSupport.fetchRevocations(cluster);
        ClientRotation rotation = new ClientRotation(all, cluster.identity(), new SecureRandom());
        List<PendingClient> pending = editor.progress().pendingClients(clients());
        for (List<PendingClient> batch : Lists.partition(pending, BATCH_SIZE)) {
            List<ResourceView> moved = new ArrayList<>();
            for (PendingClient one : batch) {
                Resource client = one.client().toResource();
                Resource rotated = rotation.rotate(
                        client,
                        one.retired(),
                        one.key().domain(),
                        DedupDomainAssigner.agentPublicKeys(client, revoked));
                moved.add(ResourceView.of(
                        unprotected.markPending(rotated), one.client().version()));
            }
            saved = Optional.of(cluster.putAll(moved));
        }
        return new Moved(pending.size(), saved);
    }
}
