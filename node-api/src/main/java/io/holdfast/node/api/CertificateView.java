package io.holdfast.node.api;

import org.jspecify.annotations.Nullable;

/**
 * A certificate.
 *
 * @param identity its subject: {@code node/l1}, {@code issuer/l1}, {@code operator/ada}, {@code agent/ID}
 * @param name display name; for an agent the client's name and the site
 * @param holder the node that has it or saw it; {@code record} for what only the cluster state knows
 * @param until when it expires; absent if unknown
 * @param endsSoon whether it needs renewal: it expires within 30 days, or within a third of a short lifetime
 * @param problem why it is invalid or unknown
 * @param chain PEM of it and its issuers', where {@code certificates renew} renews it
 */
public record CertificateView(
        String identity,
        String name,
        String holder,
        @Nullable Moment until,
        boolean endsSoon,
        @Nullable String problem,
        @Nullable String chain) {}
