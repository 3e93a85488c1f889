package io.holdfast.replication.raft;

import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Refuses Raft messages that are addressed to another member.
 *
 * <p>A node that has lost its log comes back at the same address under a new id. Until the group has replaced the old id,
 * the others go on sending to it, and Ratis (3.3.0) does not check a request's addressee. The new member would vote and
 * acknowledge in the name of one whose votes and entries it does not have; and two streams of entries at once, one for each
 * id, leave its log unable to take any more.
 */
record MisaddressedRpcFilter(RaftPeerId self) implements ServerInterceptor {
    @Override
    public <A, B> ServerCall.Listener<A> interceptCall(
            ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            private boolean refused;

            @Override
            public void onMessage(A message) {
                if (refused) {
                    return;
                }
                if (isForSelf(message)) {
                    super.onMessage(message);
                } else {
                    refused = true;
                    call.close(
                            Status.UNAVAILABLE.withDescription("This address is now that of member " + self),
                            new Metadata());
                }
            }

            @Override
            public void onHalfClose() {
                if (!refused) {
                    super.onHalfClose();
                }
            }
        };
    }

    private boolean isForSelf(Object message) {
        return switch (message) {
            case RaftProtos.AppendEntriesRequestProto m -> isAddressedToSelf(m.getServerRequest());
            case RaftProtos.InstallSnapshotRequestProto m -> isAddressedToSelf(m.getServerRequest());
            case RaftProtos.RequestVoteRequestProto m -> isAddressedToSelf(m.getServerRequest());
            case RaftProtos.StartLeaderElectionRequestProto m -> isAddressedToSelf(m.getServerRequest());
            default -> true; // client requests go to any leader
        };
    }

    private boolean isAddressedToSelf(RaftProtos.RaftRpcRequestProto request) {
        return request.getReplyId().equals(self.toByteString());
    }
}
