package io.holdfast.agent.files;

import com.google.common.collect.AbstractIterator;
import io.holdfast.agent.piece.ScratchFile;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Byte strings in a range of a {@link ScratchFile}, each after its length as u16. */
record StoredStrings(ScratchFile file, long from, long to) implements Iterable<byte[]> {
    private static final int BUFFER_BYTES = 32 << 10;

    /** Nothing else may append to the file meanwhile. */
    static StoredStrings append(ScratchFile file, List<byte[]> strings) {
        long from = file.size();
        for (byte[] string : strings) {
            if (string.length > Character.MAX_VALUE) {
                throw new IllegalArgumentException("a string of " + string.length + " bytes");
            }
            file.append(ByteBuffer.allocate(Character.BYTES + string.length)
                    .putChar((char) string.length)
                    .put(string)
                    .array());
        }
        return new StoredStrings(file, from, file.size());
    }

    @Override
    public Iterator<byte[]> iterator() {
        return iterator(BUFFER_BYTES);
    }

    /** @param bufferBytes how much it may read ahead */
    Iterator<byte[]> iterator(int bufferBytes) {
        return new AbstractIterator<>() {
            private ByteBuffer buffer = ByteBuffer.allocate(0);
            private long position = from;

            @Override
            protected byte @Nullable [] computeNext() {
                if (position == to) {
                    return endOfData();
                }
                byte[] string = new byte[take(Character.BYTES).getChar()];
                take(string.length).get(string);
                return string;
            }

            private ByteBuffer take(int bytes) {
                if (buffer.remaining() < bytes) {
                    int ahead = Math.max(bytes, Math.min(bufferBytes, BUFFER_BYTES));
                    buffer = ByteBuffer.allocate((int) Math.min(ahead, to - position));
                    file.read(position, buffer.array(), buffer.capacity());
                }
                position += bytes;
                return buffer;
            }
        };
    }
}
