package io.holdfast.importers.format1;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnknownFieldSet;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/** A protobuf message, read by field number. An absent field has its default value. */
record Format1Message(UnknownFieldSet fields) {
    static Format1Message parse(ByteString bytes) throws IOException {
        return new Format1Message(UnknownFieldSet.parseFrom(bytes));
    }

    /** Parses a message whose first field is its version. */
    static Format1Message parseVersioned(ByteString bytes) throws IOException {
        Format1Message message = parse(bytes);
        if (message.number(1) != 1) {
            throw new IOException("a record has version " + message.number(1) + ", not 1");
        }
        return message;
    }

    boolean has(int field) {
        return fields.hasField(field);
    }

    long number(int field) {
        List<Long> values = fields.getField(field).getVarintList();
        return values.isEmpty() ? 0 : values.getLast();
    }

    long sint64(int field) {
        return CodedInputStream.decodeZigZag64(number(field));
    }

    ByteString bytes(int field) {
        List<ByteString> values = fields.getField(field).getLengthDelimitedList();
        return values.isEmpty() ? ByteString.EMPTY : values.getLast();
    }

    String text(int field) {
        return bytes(field).toStringUtf8();
    }

    UUID uuid(int field) throws IOException {
        return optionalUuid(field).orElseThrow(() -> new IOException("a record lacks a UUID"));
    }

    Optional<UUID> optionalUuid(int field) {
        ByteBuffer in = bytes(field).asReadOnlyByteBuffer();
        return in.remaining() == 16 ? Optional.of(new UUID(in.getLong(), in.getLong())) : Optional.empty();
    }

    Format1Message message(int field) throws IOException {
        return parse(bytes(field));
    }

    List<Format1Message> messages(int field) throws IOException {
        List<Format1Message> messages = new ArrayList<>();
        for (ByteString bytes : fields.getField(field).getLengthDelimitedList()) {
            messages.add(parse(bytes));
        }
        return messages;
    }

    Map<String, String> texts(int field) throws IOException {
        Map<String, String> texts = new TreeMap<>();
        messages(field).forEach(pair -> texts.put(pair.text(1), pair.text(2)));
        return texts;
    }
}
