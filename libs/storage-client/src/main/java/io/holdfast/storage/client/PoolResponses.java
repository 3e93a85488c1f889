package io.holdfast.storage.client;

import io.grpc.Context;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The results of a parallel call to pool members.
 *
 * @param successes the responses by node, in request order
 * @param failed the errors by node
 */
public record PoolResponses<T>(Map<String, T> successes, Map<String, RemoteException> failed) {
    /** For cheap calls: how long to wait for the other members after the first response. */
    public static final Duration SHORT_GRACE = Duration.ofSeconds(10);

    /** Waits as long as each call's own timeout. */
    public static final Duration UNLIMITED_GRACE = Duration.ofDays(1);

    /** A blocking call to one member. */
    public interface Call<T> {
        T call(String node) throws RemoteException;
    }

    private record Outcome<T>(
            String node, @Nullable T answer, @Nullable RemoteException failure) {}

    /**
     * Calls each node on its own thread.
     *
     * @param grace how long to wait after the first success; slower calls are cancelled
     */
    public static <T> PoolResponses<T> of(Collection<String> nodes, Duration grace, Call<T> call)
            throws RemoteException {
        BlockingQueue<Outcome<T>> outcomes = new LinkedBlockingQueue<>();
        Map<String, Outcome<T>> outcomesByNode = new HashMap<>();
        try (Context.CancellableContext calls = Context.current().withCancellation()) {
            for (String node : nodes) {
                Thread.ofVirtual().name("ask-" + node).start(calls.wrap(() -> {
                    outcomes.add(callOne(node, call));
                }));
            }
            long until = System.nanoTime() + UNLIMITED_GRACE.toNanos();
            while (outcomesByNode.size() < nodes.size()) {
                Outcome<T> next = outcomes.poll(until - System.nanoTime(), TimeUnit.NANOSECONDS);
                if (next == null) {
                    break;
                }
                outcomesByNode.put(next.node(), next);
                long soon = System.nanoTime() + grace.toNanos();
                until = next.failure() == null && soon - until < 0 ? soon : until;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RemoteException.Unknown("Interrupted while a pool was asked", e);
        }
        PoolResponses<T> answers = new PoolResponses<>(new LinkedHashMap<>(), new LinkedHashMap<>());
        for (String node : nodes) {
            Outcome<T> one = outcomesByNode.get(node);
            if (one == null) {
                answers.failed.put(
                        node, new RemoteException.Unknown("Storage " + node + " has not answered in time", null));
            } else if (one.failure() != null) {
                answers.failed.put(node, one.failure());
            } else {
                answers.successes.put(node, Objects.requireNonNull(one.answer()));
            }
        }
        return answers;
    }

    private static <T> Outcome<T> callOne(String node, Call<T> call) {
        try {
            return new Outcome<>(node, call.call(node), null);
        } catch (RemoteException | RuntimeException | OutOfMemoryError e) {
            return new Outcome<>(node, null, RpcErrors.of(e));
        }
    }

    /** @throws RemoteException the first failure, if no call succeeded */
    PoolResponses<T> requireAnySuccess() throws RemoteException {
        if (successes.isEmpty()) {
            throw failed.values().iterator().next();
        }
        return this;
    }
}
