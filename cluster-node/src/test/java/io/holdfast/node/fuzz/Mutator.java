package io.holdfast.node.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;

/** Makes bad inputs of good ones. The same seed makes the same ones. Not thread-safe. */
final class Mutator {
    private static final List<String> WORDS = List.of(
            "",
            "0",
            "-1",
            "1e999999999",
            "99999999999999999999",
            "null",
            "{",
            "}",
            "[",
            "]",
            "\"",
            "\\",
            "\\u0000",
            "\ud800",
            "\n",
            ":",
            "?",
            ",",
            "/",
            "../",
            "%",
            "*/0",
            "-",
            "&a",
            "*a",
            "<<",
            "!!java.lang.Object",
            "dedupe",
            "IP:",
            "[::1]",
            "[fe80::1%1]",
            "1.dr",
            "36028797018963967.dr",
            "P1D",
            "last 0",
            "monthly 2147483647");
    private static final long[] NUMBERS = {
        0,
        1,
        -1,
        2,
        7,
        127,
        128,
        255,
        256,
        4095,
        65_535,
        65_536,
        1 << 24,
        Integer.MAX_VALUE,
        Integer.MIN_VALUE,
        1L << 32,
        1L << 48,
        Long.MAX_VALUE,
        Long.MIN_VALUE,
        Long.MAX_VALUE / 1000
    };
    private static final int[] LENGTHS = {0, 1, 15, 16, 16, 16, 17, 31, 32, 32, 32, 33, 64, 4096};
    private static final int MAX_BYTES = 1 << 20;
    private static final int DEEP = 50_000;

    private final RandomGenerator random;

    Mutator(RandomGenerator random) {
        this.random = random;
    }

    /** One of the target's samples, changed in some places. */
    byte[] next(Target target) {
        byte[] bytes = pick(target.samples());
        if (target.shape().isPresent() && random.nextInt(4) > 0) {
            try {
                Message message = target.shape().get().getParserForType().parseFrom(bytes);
                for (int i = random.nextInt(3); i >= 0; i--) {
                    message = change(message, 0);
                }
                return message.toByteArray();
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException("a sample of " + target.name() + " is bad", e);
            }
        }
        for (int i = random.nextInt(4); i >= 0; i--) {
            bytes = change(bytes, pick(target.samples()));
        }
        return bytes;
    }

    private <T> T pick(List<T> list) {
        return list.get(random.nextInt(list.size()));
    }

    private byte[] change(byte[] bytes, byte[] other) {
        int at = random.nextInt(bytes.length + 1);
        int end = at + random.nextInt(Math.min(bytes.length - at, 64) + 1);
        return switch (random.nextInt(10)) {
            case 0 -> Arrays.copyOf(bytes, at);
            case 1 -> splice(bytes, at, new byte[0], end);
            case 2 -> splice(bytes, at, Arrays.copyOfRange(bytes, at, end), at);
            case 3 -> splice(bytes, at, word(), random.nextBoolean() ? at : end);
            case 4 -> splice(bytes, at, number(), Math.min(bytes.length, at + 4));
            case 5 -> splice(bytes, at, number(), Math.min(bytes.length, at + 8));
            case 6 -> {
                int from = random.nextInt(other.length + 1);
                yield splice(bytes, at, Arrays.copyOfRange(other, from, other.length), bytes.length);
            }
            case 7 ->
                random.nextInt(50) > 0
                        ? bytes
                        : splice(bytes, at, repeated(word(), DEEP), random.nextBoolean() ? at : end);
            default -> {
                byte[] changed = bytes.clone();
                if (changed.length > 0) {
                    int one = random.nextInt(changed.length);
                    changed[one] =
                            (byte) (random.nextBoolean() ? random.nextInt(256) : changed[one] ^ 1 << random.nextInt(8));
                }
                yield changed;
            }
        };
    }

    private static byte[] splice(byte[] bytes, int at, byte[] middle, int rest) {
        if (at + (long) middle.length + bytes.length - rest > MAX_BYTES) {
            return bytes;
        }
        return ByteBuffer.allocate(at + middle.length + bytes.length - rest)
                .put(bytes, 0, at)
                .put(middle)
                .put(bytes, rest, bytes.length - rest)
                .array();
    }

    private byte[] word() {
        return pick(WORDS).getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] repeated(byte[] word, int times) {
        return new String(word, StandardCharsets.ISO_8859_1).repeat(times).getBytes(StandardCharsets.ISO_8859_1);
    }

    private byte[] number() {
        long number = NUMBERS[random.nextInt(NUMBERS.length)];
        return random.nextBoolean()
                ? ByteBuffer.allocate(4).putInt((int) number).array()
                : ByteBuffer.allocate(8).putLong(number).array();
    }

    /** A message with one field changed, here or in a message that it holds. */
    Message change(Message message, int depth) {
        List<FieldDescriptor> fields = message.getDescriptorForType().getFields();
        if (fields.isEmpty()) {
            return message;
        }
        FieldDescriptor field = pick(fields);
        List<FieldDescriptor> set = List.copyOf(message.getAllFields().keySet());
        if (!set.isEmpty() && random.nextInt(3) > 0) {
            field = pick(set);
        }
        Message.Builder builder = message.toBuilder();
        if (random.nextInt(8) == 0) {
            return builder.clearField(field).build();
        }
        if (!field.isRepeated()) {
            return builder.setField(field, value(builder, field, message.getField(field), depth))
                    .build();
        }
        int count = message.getRepeatedFieldCount(field);
        if (count > 0 && random.nextInt(3) > 0) {
            int at = random.nextInt(count);
            Object old = message.getRepeatedField(field, at);
            return random.nextInt(4) == 0
                    ? builder.addRepeatedField(field, old).build()
                    : builder.setRepeatedField(field, at, value(builder, field, old, depth))
                            .build();
        }
        return builder.addRepeatedField(field, value(builder, field, null, depth))
                .build();
    }

    private Object value(
            Message.Builder in, FieldDescriptor field, @org.jspecify.annotations.Nullable Object old, int depth) {
        long number = random.nextInt(3) == 0 ? random.nextInt(20) : NUMBERS[random.nextInt(NUMBERS.length)];
        return switch (field.getJavaType()) {
            case INT -> (int) number;
            case LONG -> number;
            case FLOAT -> (float) number;
            case DOUBLE -> (double) number;
            case BOOLEAN -> random.nextBoolean();
            case STRING ->
                old instanceof String text && !text.isEmpty() && random.nextBoolean()
                        ? text.substring(random.nextInt(text.length())) + pick(WORDS)
                        : pick(WORDS);
            case BYTE_STRING -> bytes(old);
            case ENUM -> pick(field.getEnumType().getValues());
            case MESSAGE -> {
                Message inner = old instanceof Message known
                        ? known
                        : in.newBuilderForField(field).buildPartial();
                yield depth > 6 ? inner : change(inner, depth + 1);
            }
        };
    }

    private ByteString bytes(@org.jspecify.annotations.Nullable Object old) {
        if (old instanceof ByteString known && !known.isEmpty() && random.nextBoolean()) {
            return ByteString.copyFrom(change(known.toByteArray(), known.toByteArray()));
        }
        byte[] fresh = new byte[LENGTHS[random.nextInt(LENGTHS.length)]];
        random.nextBytes(fresh);
        return ByteString.copyFrom(fresh);
    }
}
