package io.holdfast.storage.client;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.holdfast.agent.proto.v1.ReadReply;
import io.holdfast.agent.proto.v1.StorageGrpc;
import io.holdfast.transport.wire.WireCodec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/** A {@code ReadReply} whose frames are copied once, from the socket's buffers into arrays of their own. */
final class ParsedReadReply {
    private static final int FIELD_FRAME = 1;

    private ParsedReadReply() {}

    private static final MethodDescriptor.Marshaller<List<byte[]>> MARSHALLER = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(List<byte[]> frames) {
            ReadReply.Builder reply = ReadReply.newBuilder();
            frames.forEach(frame -> reply.addFrames(UnsafeByteOperations.unsafeWrap(frame)));
            return new ByteArrayInputStream(reply.build().toByteArray());
        }

        @Override
        public List<byte[]> parse(InputStream stream) {
            List<byte[]> frames = new ArrayList<>();
            try {
                int tag = ProtoStreamReader.readTag(stream);
                for (; tag != 0; tag = ProtoStreamReader.readTag(stream)) {
                    if (tag >>> 3 == FIELD_FRAME && (tag & 7) == ProtoStreamReader.BYTES) {
                        if (frames.size() == FrameReadCall.MAX_PENDING_IDS) {
                            throw new IOException("more frames than were asked for");
                        }
                        frames.add(ProtoStreamReader.readBytes(stream, WireCodec.MAX_MESSAGE_BYTES));
                    } else {
                        ProtoStreamReader.skip(stream, tag & 7);
                    }
                }
            } catch (IOException e) {
                throw Status.INTERNAL
                        .withDescription("ReadReply is malformed: " + e.getMessage())
                        .withCause(e)
                        .asRuntimeException();
            }
            return frames;
        }
    };

    /** The Read RPC, with replies parsed into byte arrays. */
    static final MethodDescriptor<io.holdfast.agent.proto.v1.ReadRequest, List<byte[]>> METHOD =
            StorageGrpc.getReadMethod().toBuilder(StorageGrpc.getReadMethod().getRequestMarshaller(), MARSHALLER)
                    .build();
}
