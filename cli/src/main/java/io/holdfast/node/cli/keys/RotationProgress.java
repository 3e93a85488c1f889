package io.holdfast.node.cli.keys;

import io.holdfast.chunk.Keyring;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.DomainKeySupport;
import io.holdfast.node.init.ClientRotation;
import io.holdfast.node.init.DomainKeyOpener;
import io.holdfast.node.init.KeyringSlots;
import io.holdfast.node.init.RetiredDomainKeys;
import io.holdfast.node.init.UnlockedDomainKeys;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Finds the keys and clients that a rotation has not reached yet. Pure. */
record RotationProgress(List<ResourceView> keys, Keyring.Unlocked keyring) {
    /**
     * A client that still uses a retired dedup domain.
     *
     * @param retired the domains that its key has had before
     */
    record PendingClient(ResourceView client, DomainKeyResource key, List<UUID> retired) {}

    boolean isUnfinished(List<ResourceView> clients) throws IOException {
        return !keysToReplace().isEmpty() || !pendingClients(clients).isEmpty();
    }

    /** Returns the active keys that are still encrypted under a master secret from before a rotation. */
    List<ResourceView> keysToReplace() throws IOException {
        List<ResourceView> found = new ArrayList<>();
        for (ResourceView view : keys) {
            Resource key = view.toResource();
            if (keyring.keyring().secrets().size() > 1
                    && !RetiredDomainKeys.isRetired(key)
                    && !KeyringSlots.isUnderCurrentSecret(DomainKeyResource.of(key), keyring)) {
                found.add(view);
            }
        }
        return found;
    }

    List<PendingClient> pendingClients(List<ResourceView> clients) throws IOException {
        Map<String, Resource> byName = new HashMap<>();
        keys.forEach(view -> byName.put(view.name(), view.toResource()));
        Map<UUID, List<UUID>> retired = RetiredDomainKeys.domainsBySuccessor(byName.values());
        Map<UUID, UnlockedDomainKeys> unlockedByDomain = new HashMap<>();
        List<PendingClient> pending = new ArrayList<>();
        for (ResourceView view : clients) {
            Resource client = view.toResource();
            Resource named = byName.get(ClientResource.of(client).domainKey());
            if (named != null && retired.containsKey(named.id())) {
                DomainKeyResource key = DomainKeyResource.of(named);
                UnlockedDomainKeys unlocked = unlockedByDomain.get(key.domain());
                if (unlocked == null) {
                    unlocked = DomainKeySupport.unlock(key, DomainKeyOpener.of(keyring));
                    unlockedByDomain.put(key.domain(), unlocked);
                }
                if (!ClientRotation.isInDomain(client, key.domain(), unlocked)) {
                    pending.add(new PendingClient(view, key, retired.get(named.id())));
                }
            }
        }
        return pending;
    }
}
