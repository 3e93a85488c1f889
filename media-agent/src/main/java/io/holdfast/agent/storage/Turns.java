package io.holdfast.agent.storage;

import io.holdfast.agent.tls.PeerIdentity;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/** For work that may read millions of nodes: of one client there is one at a time, however many sessions it has. Thread-safe. */
final class Turns {
    private final Map<String, Lock> byAgent = new ConcurrentHashMap<>();

    /** The turn of the agent that has this id in its certificate. */
    Lock of(String agent) {
        return byAgent.computeIfAbsent(agent, _ -> new ReentrantLock());
    }

    /** Nodes and storages wait for nobody. */
    <B> B take(Sessions.Session session, StorageService.Call<B> work) throws IOException {
        if (!session.peer.role().equals(PeerIdentity.AGENT)) {
            return work.answer();
        }
        Lock turn = of(session.peer.id());
        turn.lock();
        try {
            return work.answer();
        } finally {
            turn.unlock();
        }
    }
}
