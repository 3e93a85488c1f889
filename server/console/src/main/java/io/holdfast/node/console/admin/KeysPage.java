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
import java.time.temporal.ChronoUnit;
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
        SortedMap<String, Integer> keys,
        List<Invitation> invitations,
        List<RevocationResource> revocations) {

    static KeysPage of(
            List<CertificateView> certificates,
            Function<Resource.Type, List<ResourceView>> record) {
        SortedMap<String, Integer> keys = new TreeMap<>();
        record.apply(Resource.Type.DOMAIN_KEY).forEach(key -> keys.put(key.name(), 0));
        record.apply(Resource.Type.CLIENT)
                .forEach(c ->
                        keys.merge(
                                c.info().getOrDefault("domainKey", ClusterFolderCreator.DOMAIN_KEY),
                                1,
                                Integer::sum));
        return new KeysPage(
                certificates.stream()
                        .sorted(
                                Comparator.comparing((CertificateView c) -> !c.endsSoon())
                                        .thenComparing(c -> c.problem() == null)
                                        .thenComparingLong(
                                                c -> c.until() == null ? 0 : c.until().micros())
                                        .thenComparing(CertificateView::identity))
                        .toList(),
                keys,
                record.apply(Resource.Type.INVITATION).stream()
                        .map(r -> Invitation.of(r.toResource()))
                        .toList(),
                record.apply(Resource.Type.REVOCATION).stream()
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
                        ? "No certificate is known to expire soon; "
                                + PageFormat.count(unknown)
                                + " could not be checked"
                        : "No certificate expires soon";
    }

    public boolean isSpare(String key) {
        return keys.getOrDefault(key, 0) == 0 && !key.equals(ClusterFolderCreator.DOMAIN_KEY);
    }

    public static Moment end(Invitation invitation) {
        return Moment.of(ChronoUnit.MICROS.between(Instant.EPOCH, invitation.until()));
    }

    public static String state(Invitation invitation, Instant now) {
        return invitation.isTaken()
                ? "used, not finished"
                : now.isAfter(invitation.until()) ? "expired" : "not used";
    }
}
