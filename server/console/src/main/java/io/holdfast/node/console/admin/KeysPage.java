package io.holdfast.node.console.admin;

import io.holdfast.node.api.CertificateView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.Invitation;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RevocationResource;
import io.holdfast.web.page.PageFormat;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The model of the page for keys, certificates and invitations. Contains no secrets.
 *
 * @param certificates those with problems first, then by expiry
 * @param revocations newest first
 */
public record KeysPage(
        List<CertificateView> certificates,
        SortedMap<String, Integer> clientCountsByKey,
        List<Invitation> invitations,
        List<RevocationResource> revocations) {

    static KeysPage of(
            List<CertificateView> certificates, Function<Resource.Type, List<ResourceView>> resourcesByType) {
        SortedMap<String, Integer> clientCountsByKey = new TreeMap<>();
        resourcesByType.apply(Resource.Type.DOMAIN_KEY).forEach(key -> clientCountsByKey.put(key.name(), 0));
        for (ResourceView client : resourcesByType.apply(Resource.Type.CLIENT)) {
            String key = client.info().getOrDefault("domainKey", ClusterFolderCreator.DEFAULT_DOMAIN_KEY);
            clientCountsByKey.merge(key, 1, Integer::sum);
        }
        return new KeysPage(
                certificates.stream()
                        .sorted(Comparator.comparing((CertificateView c) -> !c.endsSoon())
                                .thenComparing(c -> c.problem() == null)
                                .thenComparingLong(
                                        c -> c.until() == null ? 0 : c.until().micros())
                                .thenComparing(CertificateView::identity))
                        .toList(),
                clientCountsByKey,
                resourcesByType.apply(Resource.Type.INVITATION).stream()
                        .map(r -> Invitation.of(r.toResource()))
                        .toList(),
                resourcesByType.apply(Resource.Type.REVOCATION).stream()
                        .sorted(Comparator.comparing(ResourceView::id).reversed())
                        .map(r -> RevocationResource.of(r.toResource()))
                        .toList());
    }

    public String title() {
        long soon = certificates.stream().filter(CertificateView::endsSoon).count();
        long unknown = certificates.stream().filter(c -> c.until() == null).count();
        return soon > 0
                ? PageFormat.count(soon, "certificate") + " must be renewed"
                : unknown > 0
                        ? "No certificate is known to expire soon; %s could not be checked"
                                .formatted(PageFormat.count(unknown))
                        : "No certificate expires soon";
    }

    public boolean isRemovable(String key) {
        return clientCountsByKey.getOrDefault(key, 0) == 0 && !key.equals(ClusterFolderCreator.DEFAULT_DOMAIN_KEY);
    }

    public static Moment expiry(Invitation invitation) {
        return Moment.at(invitation.until());
    }

    public static String stateLabel(Invitation invitation, Instant now) {
        return invitation.isClaimed() ? "used, not finished" : now.isAfter(invitation.until()) ? "expired" : "not used";
    }
}
