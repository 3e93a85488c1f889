package io.holdfast.storage.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.MethodDescriptor;
import io.holdfast.agent.proto.v1.PutRequest;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.transport.wire.WireCodec;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A parsed {@code PutRequest} whose frames are contiguous in a pooled buffer, copied once from the socket. Call {@link #recycle}
 * after storing it. Fields may arrive in any order.
 */
public final class ParsedPutRequest {
    static final int MAX_FRAMES = 4096;

    /** Limits the context and session fields, because protobuf keeps unknown fields at many times their size. */
    private static final int MAX_HEADER_FIELD_BYTES = 1024;

    /** Limits non-frame fields, each of which costs far more to parse than the two bytes it may take. */
    private static final int MAX_OTHER_FIELDS = 16;

    private static final int FIELD_CONTEXT = 1;
    private static final int FIELD_SESSION = 2;
    private static final int FIELD_SEQUENCE = 3;
    private static final int FIELD_FRAME = 4;
    private static final int FIELD_ASK = 5;

    public final @Nullable RequestContext context;
    public final ByteString session;

    /** Number of the first frame. */
    public final long sequence;

    /** In a request without frames, the number of bytes for which the sender wants a grant. */
    public final long askBytes;

    public final byte[] buffer;
    public final String parseError;
    private final int[] frameEnds;
    private final int frameCount;
    private final BufferPool pool;

    private ParsedPutRequest(Reader parsed, String parseError) {
        this.context = parsed.context;
        this.session = parsed.session;
        this.sequence = parsed.sequence;
        this.askBytes = parsed.askBytes;
        this.buffer = parsed.buffer;
        this.frameEnds = parsed.frameEnds;
        this.frameCount = parsed.frameCount;
        this.pool = parsed.pool;
        this.parseError = parseError;
    }

    public int frameCount() {
        return frameCount;
    }

    /** Where frame {@code i} begins in {@link #buffer}. */
    public int offset(int i) {
        return i == 0 ? 0 : frameEnds[i - 1];
    }

    /** Bytes of frame {@code i}. */
    public int length(int i) {
        return frameEnds[i] - offset(i);
    }

    /** Gives the buffer back; the frames must not be used any more. */
    public void recycle() {
        pool.release(buffer);
    }

    /** Parses into buffers of {@code pool}. A malformed request sets {@link #parseError} instead of throwing. */
    public static MethodDescriptor.Marshaller<ParsedPutRequest> marshaller(BufferPool pool) {
        return new MethodDescriptor.Marshaller<>() {
            @Override
            public InputStream stream(ParsedPutRequest value) {
                PutRequest.Builder request = PutRequest.newBuilder()
                        .setSession(value.session)
                        .setSequence(value.sequence)
                        .setAskBytes((int) value.askBytes);
                for (int i = 0; i < value.frameCount; i++) {
                    request.addFrames(UnsafeByteOperations.unsafeWrap(value.buffer, value.offset(i), value.length(i)));
                }
                if (value.context != null) {
                    request.setContext(value.context);
                }
                return new ByteArrayInputStream(request.build().toByteArray());
            }

            @Override
            public ParsedPutRequest parse(InputStream stream) {
                return new Reader(pool).read(stream);
            }
        };
    }

    /** The state of parsing one request. */
    private static final class Reader {
        private final BufferPool pool;
        private @Nullable RequestContext context;
        private ByteString session = ByteString.EMPTY;
        private long sequence;
        private long askBytes;
        private byte[] buffer = BufferPool.EMPTY;
        private int[] frameEnds = new int[1];
        private int frameCount;
        private int otherFieldCount;

        Reader(BufferPool pool) {
            this.pool = pool;
        }

        ParsedPutRequest read(InputStream stream) {
            try {
                for (int tag = ProtoStreamReader.readTag(stream); tag != 0; tag = ProtoStreamReader.readTag(stream)) {
                    readField(tag >>> 3, tag & 7, stream);
                }
                return new ParsedPutRequest(this, "");
            } catch (IOException e) {
                frameCount = 0;
                return new ParsedPutRequest(this, String.valueOf(e.getMessage()));
            }
        }

        private void readField(int field, int type, InputStream stream) throws IOException {
            if (field == FIELD_FRAME && type == ProtoStreamReader.BYTES) {
                readFrame(stream);
            } else if (++otherFieldCount > MAX_OTHER_FIELDS) {
                throw new IOException("more than " + MAX_OTHER_FIELDS + " fields beside the frames");
            } else if (field == FIELD_CONTEXT && type == ProtoStreamReader.BYTES) {
                context = RequestContext.parseFrom(ProtoStreamReader.readBytes(stream, MAX_HEADER_FIELD_BYTES));
            } else if (field == FIELD_SESSION && type == ProtoStreamReader.BYTES) {
                session = UnsafeByteOperations.unsafeWrap(ProtoStreamReader.readBytes(stream, MAX_HEADER_FIELD_BYTES));
            } else if (field == FIELD_SEQUENCE && type == ProtoStreamReader.VARINT) {
                sequence = ProtoStreamReader.readVarint(stream);
            } else if (field == FIELD_ASK && type == ProtoStreamReader.VARINT) {
                askBytes = ProtoStreamReader.readVarint(stream);
            } else {
                ProtoStreamReader.skip(stream, type);
            }
        }

        private void readFrame(InputStream stream) throws IOException {
            int length = ProtoStreamReader.readLength(stream);
            int from = frameCount == 0 ? 0 : frameEnds[frameCount - 1];
            if (frameCount == MAX_FRAMES) {
                throw new IOException("more than " + MAX_FRAMES + " frames in one request");
            }
            if (frameCount == frameEnds.length) {
                frameEnds = Arrays.copyOf(frameEnds, Math.min(MAX_FRAMES, 4 * frameCount));
            }
            // gRPC delivers only complete messages, so available() is exact.
            int available = stream.available();
            if (length > available) {
                throw new EOFException("frame of " + length + " bytes is cut off");
            }
            reserve(from, length, available);
            if (stream.readNBytes(buffer, from, length) != length) {
                throw new EOFException("frame of " + length + " bytes is cut off");
            }
            frameEnds[frameCount++] = from + length;
        }

        /** Grows the buffer for this frame and the rest of the message. */
        private void reserve(int used, int length, int available) throws IOException {
            int needed = used + length;
            if (needed < 0 || needed > WireCodec.MAX_MESSAGE_BYTES) {
                throw new IOException("frames of more than a message's bytes");
            }
            if (buffer.length < needed) {
                byte[] larger = pool.acquire(Math.min(WireCodec.MAX_MESSAGE_BYTES, Math.max(needed, used + available)));
                System.arraycopy(buffer, 0, larger, 0, used);
                pool.release(buffer);
                buffer = larger;
            }
        }
    }
}
