package io.holdfast.transport.join;

import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.transport.pki.EcKeys;
import java.security.PublicKey;
import java.util.List;
import java.util.UUID;

/**
 * A request to join a cluster.
 *
 * @param invitation its id
 * @param proof {@link JoinToken#proof}
 * @param mark a value known only to this client, which distinguishes a retry from a second use of the token
 * @param key the client's newly generated public key; an agent's is certified
 * @param formerKeys the {@link #shortId}s of the keys of this machine's agents, which show that it replaces no other machine
 */
public record JoinRequest(UUID invitation, String proof, String mark, PublicKey key, List<String> formerKeys) {
    /** Keeps a request within {@link #MAX_BYTES}. */
    public static final int MAX_FORMER_KEYS = 50;

    /** The maximum size of a join request. */
    public static final int MAX_BYTES = 1024;

    /** The path at which the client claims an invitation. */
    public static final String CLAIM_PATH = "/join/claim";

    /** The path at which the client confirms that it has stored the response. */
    public static final String DONE_PATH = "/join/done";

    /**
     * Parses the output of {@link #toJson}.
     *
     * @throws FormatException if it is malformed
     */
    public static JoinRequest parse(String text) {
        JsonView json = Json.parse(text, MAX_BYTES).view();
        return new JoinRequest(
                json.uuid("invitation"),
                json.string("proof"),
                json.string("mark"),
                EcKeys.publicKey(json.string("key")),
                json.optional("former")
                        .map(ids -> List.of(ids.string().split(" ", -1)))
                        .orElse(List.of()));
    }

    public String toJson() {
        return Json.object()
                .put("invitation", invitation)
                .put("proof", proof)
                .put("mark", mark)
                .put("key", EcKeys.toBase64(key))
                .put("former", String.join(" ", formerKeys))
                .build()
                .print();
    }

    public static String shortId(PublicKey key) {
        return JoinToken.digest(EcKeys.toBase64(key)).substring(0, 8);
    }

    /** Returns the digest that identifies this joining machine in the cluster state. */
    public String claimantId() {
        return JoinToken.digest(mark + " " + EcKeys.toBase64(key));
    }

    /** Omits all secrets. */
    @Override
    public String toString() {
        return "JoinRequest[" + invitation + "]";
    }
}
