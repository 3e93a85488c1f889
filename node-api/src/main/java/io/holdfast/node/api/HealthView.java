package io.holdfast.node.api;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The result of a node's local health check, which contacts no other node.
 *
 * @param status {@code UP} or {@code DOWN}
 * @param node its id
 * @param site its site
 * @param role its site's role
 * @param epoch newest epoch that it has accepted
 * @param writable whether this node would take a write now (itself or by its leader)
 * @param checks the result for each component: {@code ok} or a sentence
 * @param sites the other nodes to contact; absent until a site is added or removed
 * @param keyring identifies the passphrases that open this node's MBR and store; absent until they are first changed
 */
public record HealthView(
        String status,
        String node,
        String site,
        String role,
        String epoch,
        boolean writable,
        Map<String, String> checks,
        @Nullable SitesView sites,
        @Nullable String keyring) {
    public HealthView {
        checks = java.util.Collections.unmodifiableSortedMap(new TreeMap<>(checks));
    }
}
