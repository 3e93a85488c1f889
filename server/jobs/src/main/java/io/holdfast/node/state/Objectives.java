package io.holdfast.node.state;

import io.holdfast.node.api.ApiException;
import io.holdfast.standard.PolicyResource;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/**
 * A client's RPO and RTO.
 *
 * @param atBothSites whether a backup counts for the RPO only once both sites have it
 */
public record Objectives(Optional<Duration> rpo, Optional<Duration> rto, boolean atBothSites) {
    private static final Objectives NONE = new Objectives(Optional.empty(), Optional.empty(), false);

    /** None for a client that is gone, or whose policy is. */
    public static Objectives of(StateQueries queries, UUID client) {
        try {
            return queries.client(client)
                    .map(found -> {
                        PolicyResource policy = queries.policy(found);
                        return new Objectives(
                                policy.rpoOf(found.view().critical()),
                                policy.rto(),
                                !queries.state().hasOneSite() && policy.greenAt() == PolicyResource.GreenAt.DR_DATA);
                    })
                    .orElse(NONE);
        } catch (ApiException e) {
            return NONE;
        }
    }
}
