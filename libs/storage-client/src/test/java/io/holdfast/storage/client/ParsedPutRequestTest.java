package io.holdfast.storage.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.holdfast.agent.proto.v1.PutRequest;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.WireCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("seldom")
class ParsedPutRequestTest {
    private final BufferPool pool = new BufferPool(2);
    private final PutRequest request = PutRequest.newBuilder()
            .setContext(WireCodec.context(UUID.randomUUID(), new Epoch(1, Site.LOCAL)))
            .setSession(WireCodec.bytes(UUID.randomUUID()))
            .setSequence(300)
            .addFrames(ByteString.copyFromUtf8("a frame of some bytes"))
            .addFrames(ByteString.EMPTY)
            .addFrames(ByteString.copyFrom(new byte[70_000]))
            .build();

    private ParsedPutRequest parse(byte[] bytes) {
        return ParsedPutRequest.marshaller(pool).parse(new ByteArrayInputStream(bytes));
    }

    @Test
    void readsWhatProtobufWrites() {
        ParsedPutRequest frames = parse(request.toByteArray());
        assertThat(frames.parseError).isEmpty();
        assertThat(frames.context).isEqualTo(request.getContext());
        assertThat(frames.session).isEqualTo(request.getSession());
        assertThat(frames.sequence).isEqualTo(300);
        assertThat(texts(frames)).isEqualTo(request.getFramesList());
    }

    @Test
    void largeRequestsShareBuffers() {
        byte[] large = request.toBuilder()
                .addFrames(ByteString.copyFrom(new byte[1 << 19]))
                .build()
                .toByteArray();
        ParsedPutRequest frames = parse(large);
        frames.recycle();
        assertThat(parse(request.toByteArray()).buffer.length).isLessThan(1 << 18);
        assertThat(parse(large).buffer).isSameAs(frames.buffer);
    }

    @Test
    void takesFieldsInAnyOrderAndSkipsUnknownOnes() throws Exception {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.writeFixed64(90, 1);
        out.writeBytes(4, ByteString.copyFromUtf8("first"));
        out.writeFixed32(91, 1);
        out.writeUInt64(3, 7);
        out.writeUInt64(92, -1);
        out.writeBytes(93, ByteString.copyFromUtf8("unknown"));
        out.writeBytes(4, ByteString.copyFromUtf8("second"));
        out.flush();
        ParsedPutRequest frames = parse(bytes.toByteArray());
        assertThat(frames.parseError).isEmpty();
        assertThat(frames.context).isNull();
        assertThat(frames.sequence).isEqualTo(7);
        assertThat(texts(frames)).containsExactly(ByteString.copyFromUtf8("first"), ByteString.copyFromUtf8("second"));
    }

    @Test
    void boundsHowManyFramesTravelTogether() {
        PutRequest.Builder many = PutRequest.newBuilder();
        for (int i = 0; i < ParsedPutRequest.MAX_FRAMES; i++) {
            many.addFrames(ByteString.copyFrom(new byte[] {(byte) i}));
        }
        assertThat(texts(parse(many.build().toByteArray()))).isEqualTo(many.getFramesList());
        ParsedPutRequest more = parse(many.addFrames(ByteString.EMPTY).build().toByteArray());
        assertThat(more.parseError).isEqualTo("more than 4096 frames in one request");
        assertThat(more.frameCount()).isZero();
    }

    @Test
    void readsNoFurtherThanAFewFieldsThatAreNoFrames() {
        byte[] contexts = "\n\0".repeat(1_000).getBytes(StandardCharsets.US_ASCII);
        assertThat(parse(contexts).parseError).isEqualTo("more than 16 fields beside the frames");
    }

    private static List<ByteString> texts(ParsedPutRequest frames) {
        return IntStream.range(0, frames.frameCount())
                .mapToObj(i -> ByteString.copyFrom(frames.buffer, frames.offset(i), frames.length(i)))
                .toList();
    }

    @Test
    void neverThrowsOnGarbage() {
        byte[] whole = request.toByteArray();
        for (int length = 0; length < whole.length; length++) {
            assertThat(parse(Arrays.copyOf(whole, length)).frameCount()).isBetween(0, 3);
        }
        SplittableRandom random = new SplittableRandom(4711);
        for (int round = 0; round < 5_000; round++) {
            byte[] damaged = whole.clone();
            for (int i = random.nextInt(4); i >= 0; i--) {
                damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
            }
            assertThat(parse(damaged)).isNotNull();
        }
        assertThat(parse(Arrays.copyOf(whole, whole.length - 1)).parseError).contains("cut off");
    }

    @Test
    void aLongContextIsNotParsed() throws Exception {
        byte[] groups = new byte[100_000];
        for (int i = 0; i < groups.length; i++) {
            groups[i] = (byte) (15 << 3 | 3 + i % 2); // begin and end of an unknown, empty group
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.writeByteArray(1, groups);
        out.flush();
        ParsedPutRequest frames = parse(bytes.toByteArray());
        assertThat(frames.parseError).contains("100000 bytes");
        assertThat(frames.context).isNull();
    }

    @Test
    void aLengthThatIsOnlyClaimedTakesNoMemory() {
        ParsedPutRequest frames = parse(new byte[] {4 << 3 | 2, (byte) 0x80, (byte) 0x80, (byte) 0x80, 3});
        assertThat(frames.parseError).contains("cut off");
        assertThat(frames.buffer.length).isZero();
    }

    @Test
    void thePoolKeepsFewLargeBuffers() {
        BufferPool large = new BufferPool(32);
        byte[] given = new byte[9 << 20];
        for (int i = 0; i < 32; i++) {
            large.release(given);
        }
        assertThat(IntStream.range(0, 32)
                        .filter(_ -> large.acquire(1 << 20) == given)
                        .count())
                .isEqualTo(7);
        large.release(given);
        large.clear();
        assertThat(large.idleBytes()).isZero();
        assertThat(large.acquire(1 << 20)).isNotSameAs(given);
    }
}
