package io.holdfast.replication.raft;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Makes a follower append one batch at a time, and acknowledge it only after all earlier ones, whichever stream they came on.
 *
 * <p>Ratis (3.3.0) can order them itself, but then drops and acknowledges any batch that begins at the same index as one that it is
 * still writing; {@link RatisProperties} turns that off. Without any order, it acknowledges a repeated batch that is only in its
 * memory.
 */
final class FollowerAppendOrder implements InvocationHandler {
    private final RaftServer server;

    /** Keyed by division, not group: a closed division may leave appends unfinished, and its group can be reopened. */
    private final Map<RaftServer.Division, Appends> appends = Collections.synchronizedMap(new WeakHashMap<>());

    private FollowerAppendOrder(RaftServer server) {
        this.server = server;
    }

    /** Returns a proxy of the server for the transport to call. */
    static RaftServer wrap(RaftServer server) {
        return (RaftServer) Proxy.newProxyInstance(
                RaftServer.class.getClassLoader(), new Class<?>[] {RaftServer.class}, new FollowerAppendOrder(server));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("appendEntriesAsync")
                && arguments[0] instanceof AppendEntriesRequestProto request
                && request.getEntriesCount() > 0) {
            RaftServer.Division division = server.getDivision(
                    ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId()));
            return appends.computeIfAbsent(division, _ -> new Appends()).add(request);
        }
        try {
            return method.invoke(server, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    /** The unanswered appends of one group. */
    private final class Appends {
        private CompletableFuture<?> lastReply = CompletableFuture.completedFuture(null);

        synchronized CompletableFuture<AppendEntriesReplyProto> add(AppendEntriesRequestProto request)
                throws IOException {
            CompletableFuture<AppendEntriesReplyProto> reply = server.appendEntriesAsync(request);
            // A failure fails the batches that wait for it, but not all later ones.
            if (!lastReply.isDone()) {
                reply = reply.thenCombine(lastReply, (own, _) -> own);
            }
            lastReply = reply;
            return reply;
        }
    }
}
