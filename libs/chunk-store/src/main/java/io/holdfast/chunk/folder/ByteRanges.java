package io.holdfast.chunk.folder;

import io.holdfast.chunk.folder.PackBackend.ByteRange;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A set of byte ranges of a pack, ascending and not adjacent. An object stores the ranges concatenated; {@link #squeezed} maps the
 * offsets. Immutable.
 */
final class ByteRanges {
    static final ByteRanges NONE = of(List.of());

    private final long[] from;

    /** Prefix sums of the range lengths; the last element is the total. */
    private final long[] before;

    private ByteRanges(List<ByteRange> apart) {
        from = apart.stream().mapToLong(ByteRange::from).toArray();
        before = new long[from.length + 1];
        for (int i = 0; i < from.length; i++) {
            before[i + 1] = before[i] + apart.get(i).to() - from[i];
        }
    }

    /** The ranges must be ascending. Adjacent and overlapping ones are merged. */
    static ByteRanges of(List<ByteRange> rising) {
        List<ByteRange> apart = new ArrayList<>();
        for (ByteRange next : rising) {
            if (!apart.isEmpty() && next.from() <= apart.getLast().to()) {
                ByteRange last = apart.removeLast();
                apart.add(new ByteRange(last.from(), Math.max(last.to(), next.to())));
            } else if (next.from() < next.to()) {
                apart.add(next);
            }
        }
        return new ByteRanges(apart);
    }

    static ByteRanges whole(long length) {
        return of(List.of(new ByteRange(0, length)));
    }

    long bytes() {
        return before[from.length];
    }

    /** Returns the number of file blocks that the ranges touch. */
    int blocks(int blockBytes) {
        long blocks = 0;
        long end = 0;
        for (int i = 0; i < from.length; i++) {
            long first = Math.max(end, from[i] / blockBytes);
            end = Math.ceilDiv(from[i] + before[i + 1] - before[i], blockBytes);
            blocks += end - first;
        }
        return (int) blocks;
    }

    /** Returns how many bytes of the ranges precede a pack offset. */
    long squeezed(long offset) {
        int i = floor(from, offset);
        return i < 0 ? 0 : Math.min(before[i] + offset - from[i], before[i + 1]);
    }

    /** The inverse of {@link #toObjectOffset}. */
    long spread(long place) {
        int i = floor(before, place);
        return i >= from.length ? Long.MAX_VALUE : from[i] + place - before[i];
    }

    long bytes(long start, long end) {
        return squeezed(end) - squeezed(start);
    }

    /** Returns the ranges clipped to {@code [start, end)}. */
    List<ByteRange> within(long start, long end) {
        List<ByteRange> parts = new ArrayList<>();
        for (int i = Math.max(0, floor(from, start)); i < from.length && from[i] < end; i++) {
            long to = Math.min(end, from[i] + before[i + 1] - before[i]);
            if (Math.max(start, from[i]) < to) {
                parts.add(new ByteRange(Math.max(start, from[i]), to));
            }
        }
        return parts;
    }

    List<ByteRange> all() {
        return within(0, Long.MAX_VALUE);
    }

    ByteRanges and(ByteRanges other) {
        return of(all().stream().flatMap(s -> other.within(s.from(), s.to()).stream()).toList());
    }

    private static int floor(long[] rising, long value) {
        int found = Arrays.binarySearch(rising, value);
        return found >= 0 ? found : -found - 2;
    }

    void write(DataOutput out) throws IOException {
        out.writeInt(from.length);
        for (ByteRange stretch : all()) {
            out.writeInt((int) stretch.from());
            out.writeInt((int) stretch.to());
        }
    }

    /** @throws IOException unless the ranges are ascending and end within {@code length} */
    static ByteRanges read(DataInput in, long length) throws IOException {
        List<ByteRange> rising = new ArrayList<>();
        long end = 0;
        for (int left = in.readInt(); left > 0; left--) {
            ByteRange next = new ByteRange(in.readInt(), in.readInt());
            if (next.from() < end || next.to() <= next.from() || next.to() > length) {
                throw new IOException("its byte ranges are out of order or outside the pack");
            }
            rising.add(next);
            end = next.to();
        }
        return of(rising);
    }
}
