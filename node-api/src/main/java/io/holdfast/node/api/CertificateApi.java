package io.holdfast.node.api;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for certificates. */
public interface CertificateApi {
    /** The certificates of nodes, issuers and operators, and of the agents that nodes have seen. */
    @Route("GET /certificates")
    @AllowNodes("collects the certificates that other nodes have issued")
    List<CertificateView> certificates();

    /**
     * Certifies the key that the cluster state has for a client's agent. Changes nothing; refused when there is no such client or
     * key, or it was revoked.
     *
     * @return PEM: its certificate, then its issuers'
     */
    @Route("POST /certificates/agents")
    String certifyAgent(AgentToCertify agent);

    /**
     * Distributes renewed certificates to the nodes, for their existing keys. Anything that is not a renewal of a node's
     * certificate is refused.
     *
     * @return the holders whose certificates were renewed
     */
    @Route("POST /certificates/renewals")
    List<String> renewCertificates(Renewals renewals);

    /** Revokes certificates permanently, at both sites. Not subject to the ack policy. */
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
        public Renewals {
            chains = List.copyOf(chains);
        }
    }

    /**
     * A revocation.
     *
     * @param signed the operator's signed line
     * @param who the operator
     * @param reason why, for display
     */
    record Revoke(
            String signed,
            @FromCertificate @Nullable String who,
            @JsonSetter(nulls = Nulls.AS_EMPTY) @Nullable String reason) {}
}
