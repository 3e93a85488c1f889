package io.holdfast.agent.tls;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/**
 * The addresses at which somebody has proven who he is. Each peer stands for one, his last: a thief makes no more known,
 * and nobody else's unknown. Thread-safe.
 */
final class KnownAddresses {
    /** Of all ports of this process, and of the agents that it has dialled. */
    static final KnownAddresses OF_PROCESS = new KnownAddresses();

    private static final int PEERS = 1 << 15;

    private final SequencedMap<String, String> ofPeer = new LinkedHashMap<>();
    private final Map<String, Integer> peers = new HashMap<>();

    synchronized void add(String who, Source at) {
        peers.merge(at.address(), 1, Integer::sum);
        String before = ofPeer.putLast(who, at.address());
        if (ofPeer.size() > PEERS) {
            before = ofPeer.pollFirstEntry().getValue();
        }
        if (before != null) {
            peers.computeIfPresent(before, (_, count) -> count > 1 ? count - 1 : null);
        }
    }

    synchronized boolean has(Source source) {
        return peers.containsKey(source.address());
    }
}
