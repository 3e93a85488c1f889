package io.holdfast.agent.storage;

import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.tls.PeerIdentity;
import io.holdfast.agent.wire.Errors;
import java.util.HashMap;
import java.util.Map;

/**
 * So many of a kind at once, and each client only a part of them, so that none takes what the others
 * need. Nodes and storages are bounded by the whole. Thread-safe.
 */
final class Slots {
    private final String what;
    private final int all;
    private final int each;
    private final Map<PeerIdentity, Integer> taken = new HashMap<>();
    private int sum;

    /**
     * @param what is bounded, for the message
     * @param all at once
     * @param each at once for one client
     */
    Slots(String what, int all, int each) {
        this.what = what;
        this.all = all;
        this.each = each;
    }

    /** The part of one client. */
    int each() {
        return each;
    }

    /** Takes one. @throws io.grpc.StatusRuntimeException UNAVAILABLE when there is none for this peer */
    synchronized void take(PeerIdentity peer) {
        int own = taken.getOrDefault(peer, 0);
        boolean client = peer.role().equals(PeerIdentity.AGENT);
        if (client && own >= each) {
            throw full("Client " + peer.id() + " has " + own + " " + what + ", which is its part");
        }
        if (sum >= all) {
            throw full("The storage has " + all + " " + what + ", which is its bound");
        }
        taken.put(peer, own + 1);
        sum++;
    }

    private static RuntimeException full(String message) {
        return Errors.status(
                ErrorDetail.Code.UNAVAILABLE,
                message,
                "Try again when other jobs have ended",
                null);
    }

    /** Gives one back. */
    synchronized void give(PeerIdentity peer) {
        sum--;
        taken.computeIfPresent(peer, (_, own) -> own > 1 ? own - 1 : null);
    }
}
