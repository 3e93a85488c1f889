package io.holdfast.node.api;

import org.jspecify.annotations.Nullable;

/**
 * A certificate.
 *
 * @param identity whose: {@code node/l1}, {@code issuer/l1}, {@code operator/ada}, {@code agent/ID}
 * @param name what people call it; of an agent the client's name and the site
 * @param holder the node that has it or saw it; {@code record} for what only the record knows
 * @param until when it ends; absent when nobody knows
 * @param endsSoon whether a person should do something: within 30 days, or a third of a short life
 * @param problem why it is not good, or not known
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
