package io.holdfast.transport.tls;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * A channel whose calls can choose among several TCP connections to one peer. Linux gives a connection a send buffer of at most
 * 4 MiB by default, which limits it to 40 MB/s at a round trip of 100 ms. Further connections are opened when first chosen.
 */
public final class MultiConnectionChannel extends ManagedChannel {
    /** The call option that selects a connection by index. Other channels ignore it. */
    public static final CallOptions.Key<Integer> CONNECTION =
            CallOptions.Key.createWithDefault("holdfast.connection", 0);

    private final Supplier<ManagedChannel> connectionFactory;
    private final ManagedChannel first;
    private final Map<Integer, ManagedChannel> connections = new HashMap<>();

    MultiConnectionChannel(Supplier<ManagedChannel> connectionFactory) {
        this.connectionFactory = connectionFactory;
        this.first = connectionFactory.get();
        connections.put(0, first);
    }

    @Override
    public <A, B> ClientCall<A, B> newCall(MethodDescriptor<A, B> method, CallOptions options) {
        return connection(options.getOption(CONNECTION)).newCall(method, options);
    }

    private synchronized ManagedChannel connection(int number) {
        return first.isShutdown() ? first : connections.computeIfAbsent(number, _ -> connectionFactory.get());
    }

    private synchronized List<ManagedChannel> all() {
        return List.copyOf(connections.values());
    }

    /**
     * Lets the next call try to connect. After a failed attempt, gRPC fails all calls at once until it has reconnected, even if the
     * peer is back.
     */
    public void forgetFailures() {
        all().stream()
                .filter(one -> one.getState(false) == ConnectivityState.TRANSIENT_FAILURE)
                .forEach(ManagedChannel::enterIdle);
    }

    @Override
    public String authority() {
        return first.authority();
    }

    @Override
    public ConnectivityState getState(boolean requestConnection) {
        return first.getState(requestConnection);
    }

    @Override
    public void notifyWhenStateChanged(ConnectivityState source, Runnable callback) {
        first.notifyWhenStateChanged(source, callback);
    }

    @Override
    public void resetConnectBackoff() {
        all().forEach(ManagedChannel::resetConnectBackoff);
    }

    @Override
    public void enterIdle() {
        all().forEach(ManagedChannel::enterIdle);
    }

    @Override
    public synchronized ManagedChannel shutdown() {
        all().forEach(ManagedChannel::shutdown);
        return this;
    }

    @Override
    public synchronized ManagedChannel shutdownNow() {
        all().forEach(ManagedChannel::shutdownNow);
        return this;
    }

    @Override
    public boolean isShutdown() {
        return first.isShutdown();
    }

    @Override
    public boolean isTerminated() {
        return all().stream().allMatch(ManagedChannel::isTerminated);
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        long end = System.nanoTime() + unit.toNanos(timeout);
        for (ManagedChannel connection : all()) {
            if (!connection.awaitTermination(end - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                return false;
            }
        }
        return true;
    }
}
