package io.holdfast.agent.child;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** The message channel between an agent and its child process. Any thread may send; one receives. */
final class ChildPipe {
    /** Large enough for a frame, or for the longest path plus a link target. */
    private static final int MAX_MESSAGE_BYTES = 16 << 20;

    private final DataInputStream in;
    private final DataOutputStream out;

    ChildPipe(InputStream in, OutputStream out) {
        this.in = new DataInputStream(new BufferedInputStream(in, 1 << 16));
        this.out = new DataOutputStream(new BufferedOutputStream(out, 1 << 16));
    }

    synchronized void send(MessageLite.Builder message) throws IOException {
        MessageLite built = message.build();
        out.writeInt(built.getSerializedSize());
        built.writeTo(out);
        out.flush();
    }

    /** Waits for the next message. @throws EOFException when the other side has ended */
    <T> T receive(Parser<T> parser) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > MAX_MESSAGE_BYTES) {
            throw new IOException("a message of " + length + " bytes came through the pipe");
        }
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return parser.parseFrom(bytes);
    }

    synchronized void closeOutput() {
        try {
            out.close();
        } catch (IOException e) {
            // The other side has ended already.
        }
    }
}
