package io.holdfast.grid;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.ignite.internal.direct.DirectMessageWriter;
import org.apache.ignite.plugin.extensions.communication.Message;
import org.apache.ignite.plugin.extensions.communication.MessageFactory;
import org.apache.ignite.plugin.extensions.communication.MessageReader;
import org.apache.ignite.plugin.extensions.communication.MessageWriter;

/** Converts Ignite's messages to and from the bytes that {@link Post} carries. Thread-safe. */
@SuppressWarnings("deprecation") // Ignite itself has no other way to set a buffer
record IgniteMessageCodec(MessageFactory factory) {
    byte[] write(Message message) {
        MessageWriter writer = new DirectMessageWriter(factory);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        ByteBuffer part = ByteBuffer.allocate(32 << 10);
        for (boolean whole = false; !whole; part.clear()) {
            writer.setBuffer(part);
            whole = factory.serializer(message.directType()).writeTo(message, writer);
            bytes.write(part.array(), 0, part.position());
        }
        return bytes.toByteArray();
    }

    /** @throws IOException when they are no whole message */
    Message read(byte[] bytes) throws IOException {
        try {
            ByteBuffer buffer = ByteBuffer.wrap(bytes);
            Message message = factory.create(Short.reverseBytes(buffer.getShort()));
            MessageReader reader = new BoundedMessageReader(factory);
            reader.setBuffer(buffer);
            if (!factory.serializer(message.directType()).readFrom(message, reader)) {
                throw new IOException("A message is cut short");
            }
            return message;
        } catch (RuntimeException e) {
            throw new IOException("This is no message: " + e.getMessage(), e);
        }
    }
}
