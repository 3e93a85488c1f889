package io.holdfast.transport.join;

import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.transport.pki.EcKeys;
import java.security.PublicKey;
import java.util.UUID;

/**
 * A request to join a cluster.
 *
 * @param invitation its id
 * @param proof {@link JoinToken#proof}
 * @param mark a value known only to this client, which distinguishes a retry from a second use of the token
 * @param key the client's newly generated public key; an agent's is certified
 */
public record JoinRequest(UUID invitation, String proof, String mark, PublicKey key) {
    /** The maximum size of a join request. */
    public static final int MAX_BYTES = 1024;

    /** The path at which the client claims an invitation. */
    public static final String CLAIM = "/join/claim";

    /** The path at which the client confirms that it has stored the response. */
    public static final String DONE = "/join/done";

    /**
     * Parses the output of {@link #toJson}.
     *
     * @throws FormatException if it is malformed
     */
    public static JoinRequest parse(String text) {
        JsonView said = Json.parse(text, MAX_BYTES).view();
        return new JoinRequest(
                said.uuid("invitation"),
                said.string("proof"),
                said.string("mark"),
                EcKeys.publicKey(said.string("key")));
    }

    public String print() {
        return Json.object()
                .put("invitation", invitation)
                .put("proof", proof)
                .put("mark", mark)
                .put("key", EcKeys.print(key))
                .build()
                .print();
    }

    /** Returns the digest that identifies this joining machine in the cluster state. */
    public String claim() {
        return JoinToken.digest(mark + " " + EcKeys.print(key));
    }

    /** Omits all secrets. */
    @Override
    public String toString() {
        return "Knock[" + invitation + "]";
    }
}
