package io.holdfast.replication.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.replication.proto.cluster.v1.Reply;
import io.holdfast.standard.FormatException;

/** Encodes the reply to a write as message {@code Reply} of {@code cluster.proto}. */
public final class ReplyCodec {
    private ReplyCodec() {}

    /**
     * A reply with its place in the log.
     *
     * @param index the index of the command's entry; for a repeated operation, of its first entry
     * @param term the term of the entry that produced this reply
     */
    public record WriteReply(CommandReply reply, long index, long term) {}

    public static ByteString toBytes(WriteReply reply) {
        return StateValueCodec.reply(reply.reply()).toBuilder()
                .setIndex(reply.index())
                .setTerm(reply.term())
                .build()
                .toByteString();
    }

    /** Reads {@link #toBytes}. @throws FormatException when they are damaged */
    public static WriteReply parse(ByteString bytes) {
        try {
            var p = Reply.parseFrom(bytes);
            return new WriteReply(StateValueCodec.reply(p), p.getIndex(), p.getTerm());
        } catch (InvalidProtocolBufferException e) {
            throw new FormatException("reply", String.valueOf(e.getMessage()), "cluster.proto");
        }
    }
}
