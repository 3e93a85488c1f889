package io.holdfast.node.cli.support;

import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.init.DomainEnrolmentKey;
import io.holdfast.node.init.DomainKeyOpener;
import io.holdfast.node.init.UnlockedDomainKeys;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;

/** Reads, unlocks and creates the keys of a cluster's dedup domains. */
public final class DomainKeySupport {
    private DomainKeySupport() {}

    public static List<DomainKeyResource> toDomainKeys(List<ResourceView> views) {
        return views.stream()
                .map(view -> DomainKeyResource.of(view.toResource()))
                .toList();
    }

    /** Returns an opener for the cluster's domain keys. The caller wipes the passphrase. */
    public static DomainKeyOpener opener(ClusterClient cluster, char[] passphrase) {
        return DomainKeyOpener.of(toDomainKeys(cluster.resources(Resource.Type.DOMAIN_KEY)), passphrase);
    }

    public static UnlockedDomainKeys unlock(DomainKeyResource key, DomainKeyOpener keys) throws IOException {
        try {
            return keys.open(key);
        } catch (WrongPassphrase e) {
            throw CliException.failed(
                    "The passphrase does not open key " + key.name() + "; nothing was changed.",
                    PassphraseReader.CURRENT_ADVICE);
        }
    }

    /** Creates a domain key, and saves its enrolment key for this operator. The passphrase must have been verified. */
    public static Saved<ResourceView> createKey(ClusterClient cluster, String name, DomainKeyOpener keys)
            throws IOException {
        DomainKeyResource key;
        try {
            key = keys.createDomainKey(name, JobCommandSupport.newId(), new SecureRandom());
        } catch (WrongPassphrase e) {
            throw new IllegalStateException("The passphrase was not checked", e);
        }
        ResourceView resource = ResourceView.of(key.toResource(JobCommandSupport.newId()), 0);
        // Save the enrolment key first: it is harmless if the write below fails.
        DomainEnrolmentKey.of(key.domain(), unlock(key, keys))
                .save(cluster.context().identity());
        return cluster.put(resource);
    }
}
