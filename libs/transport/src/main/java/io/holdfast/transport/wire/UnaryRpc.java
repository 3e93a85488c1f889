package io.holdfast.transport.wire;

import io.grpc.stub.StreamObserver;
import java.util.function.Function;
import java.util.function.Supplier;

/** Both ends of a gRPC call that has one reply. */
public final class UnaryRpc {
    private UnaryRpc() {}

    /** Computes the reply to a call. */
    public interface Handler<T> {
        T reply() throws Exception;
    }

    /** Sends the handler's reply, or its exception as {@link RpcErrors#fromHandler} maps it. */
    public static <T> void respond(StreamObserver<T> replies, Handler<T> handler) {
        respond(replies, handler, RpcErrors::fromHandler);
    }

    /** Sends the handler's reply, or its exception as {@code toStatus} maps it. */
    public static <T> void respond(
            StreamObserver<T> replies, Handler<T> handler, Function<Exception, Throwable> toStatus) {
        T reply;
        try {
            reply = handler.reply();
        } catch (Exception e) {
            replies.onError(toStatus.apply(e));
            return;
        }
        replies.onNext(reply);
        replies.onCompleted();
    }

    /** Makes a blocking call, and classifies any failure with {@link RpcErrors#of(Throwable)}. */
    public static <T> T call(Supplier<T> call) throws RemoteException {
        try {
            return call.get();
        } catch (RuntimeException e) {
            throw RpcErrors.of(e);
        }
    }
}
