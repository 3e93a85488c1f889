package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for certificates. */
public interface CertificateApi {
    /** The certificates of nodes, issuers and operators, and of the agents that nodes have seen. */
    @Route("GET /certificates")
    List<CertificateView> certificates();

    /**
     * Certifies the key that the record has for a client's agent. Changes nothing; refused when there is no
     * such client or key, or it was revoked.
     *
     * @return PEM: its certificate, then its issuers'
     */
    @Route("POST /certificates/agents")
    String certifyAgent(AgentToCertify agent);

    /**
     * Gives nodes renewed certificates for the keys that they have; each is told its own by the node that
     * is asked. What is no renewed certificate of theirs is refused.
     *
     * @return who has renewed one
     */
    @Route("POST /certificates/renewals")
    List<String> renewCertificates(Renewals renewals);

    /** Revokes certificates, at both sites and for ever. No ack policy stands in its way. */
    @Route("POST /revocations")
    Saved<ResourceView> revoke(Revoke request);

    /**
     * An agent whose certificate is wanted.
     *
     * @param client its id
     * @param site {@code local} or {@code dr}
     */
    record AgentToCertify(UUID client, String site) {}

    /**
     * Renewed certificates.
     *
     * @param chains PEM of each, then its issuers'
     */
    record Renewals(List<String> chains) {
        /** Copies the list. */
        public Renewals {
            chains = List.copyOf(chains);
        }
    }

    /**
     * A revocation.
     *
     * @param signed the operator's signed line
     * @param who the operator
     * @param reason why, for people
     */
    record Revoke(String signed, @Nullable String who, @Nullable String reason) {}
}
