package io.holdfast.storage.grid;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * One storage's node in its pool's compute grid, which runs queries where the data is. It is stateless and makes no decisions. The
 * cluster state defines membership; a member that is not {@link #present} has merely not responded. Thread-safe.
 */
public interface ComputeGrid extends AutoCloseable {
    /** Where members find each other. They send questions to the next port. */
    int PORT = 9874;

    /** The maximum size of a request or response. */
    int MAX_BYTES = 4 << 20;

    /** What a member answers with. */
    interface Answers {
        /** Is never interrupted. */
        byte[] answer(byte[] question) throws IOException;
    }

    /** From now on these storages are let in, and nobody else: the host of each, by the id in its certificate. */
    void members(Map<String, String> hosts);

    /** Runs a question at a member, which may be this one. It fails with an {@link IOException} that says why there is no answer. */
    CompletableFuture<byte[]> ask(String member, byte[] question, Duration limit);

    /** The members that can be asked now, this one among them. */
    Set<String> present();

    @Override
    void close();
}
