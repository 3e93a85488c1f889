package io.holdfast.replication.pool;

import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.proto.v1.StandingReply;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.grid.ComputeGrid;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a member in its pool's compute grid while the pool is changing. The leader asks one member for overall progress, and that
 * member queries the others. Backups and restores never wait for the grid, and a stable pool has none. Thread-safe.
 */
public final class PoolGridMembership implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PoolGridMembership.class);
    private static final Duration LIMIT = Duration.ofSeconds(5);
    private static final long COMPLAIN_NANOS = Duration.ofMinutes(1).toNanos();

    /** Starts a grid, as {@code GridEngine} does. */
    public interface Starter {
        ComputeGrid start(Map<String, String> hosts, ComputeGrid.Answers answers)
                throws IOException;
    }

    private final String self;
    private final Supplier<PoolSyncStatus> own;
    private final Starter starter;
    private @Nullable ComputeGrid grid;
    private Map<String, String> hosts = Map.of();
    private long quietUntil = System.nanoTime();
    private boolean closed;

    /** @param own how far this member is */
    public PoolGridMembership(String self, Supplier<PoolSyncStatus> own, Starter starter) {
        this.self = self;
        this.own = own;
        this.starter = starter;
    }

    /** Starts, changes or ends the grid, as the cluster state has the pool now. Those who leave are not in it. */
    public synchronized void follow(Optional<PoolResource> pool) {
        Map<String, String> wanted = new TreeMap<>();
        pool.filter(one -> !closed && !one.state().equals("steady"))
                .map(PoolResource::goal)
                .filter(goal -> goal.members().size() > 1 && goal.nodes().contains(self))
                .ifPresent(goal ->
                        goal.members().forEach(m -> wanted.put(m.node(), m.endpoint().host())));
        hosts = wanted;
        if (grid != null && wanted.isEmpty()) {
            grid.close();
            grid = null;
        } else if (grid != null) {
            grid.members(wanted);
        } else if (!wanted.isEmpty()) {
            try {
                grid = starter.start(wanted, _ -> reply(own.get()).build().toByteArray());
                quietUntil = System.nanoTime() + COMPLAIN_NANOS;
            } catch (IOException e) {
                complain(e);
            }
        }
    }

    private synchronized void complain(Throwable why) {
        if (System.nanoTime() - quietUntil >= 0) {
            quietUntil = System.nanoTime() + COMPLAIN_NANOS;
            LOG.warn("The change of the pool waits: {}", why.getMessage());
        }
    }

    private synchronized Map<String, CompletableFuture<byte[]>> askOthers() {
        Map<String, CompletableFuture<byte[]>> asked = new HashMap<>();
        for (String node : hosts.keySet()) {
            if (grid != null && !node.equals(self)) {
                asked.put(node, grid.ask(node, new byte[0], LIMIT));
            }
        }
        return asked;
    }

    /** How far the members are, by node; without those that do not answer. Blocks. */
    public Map<String, PoolSyncStatus> census() {
        Map<String, PoolSyncStatus> heard = new HashMap<>(Map.of(self, own.get()));
        askOthers()
                .forEach((node, answer) -> {
                    try {
                        heard.put(node, standing(StandingReply.parseFrom(answer.join())));
                    } catch (CompletionException | InvalidProtocolBufferException e) {
                        complain(e.getCause() == null ? e : e.getCause());
                    }
                });
        return heard;
    }

    static StandingReply.Builder reply(PoolSyncStatus standing) {
        return StandingReply.newBuilder()
                .setPool(standing.pool())
                .setLevel(standing.level())
                .setDrained(standing.drained())
                .setHurt(standing.hurt())
                .setWriters(standing.writers());
    }

    static PoolSyncStatus standing(StandingReply reply) {
        return new PoolSyncStatus(
                reply.getPool(),
                reply.getLevel(),
                reply.getDrained(),
                reply.getHurt(),
                reply.getWriters());
    }

    @Override
    public synchronized void close() {
        closed = true;
        follow(Optional.empty());
    }
}
