package io.holdfast.chunk.folder;

import io.holdfast.chunk.folder.PackBackend.ByteRange;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A set of byte ranges of a pack, ascending and not adjacent. An object stores the ranges concatenated; {@link #toObjectOffset} maps the
 * offsets. Immutable.
 */
final class ByteRanges {
    static final ByteRanges NONE = of(List.of());

    private final long[] starts;

    /** Prefix sums of the range lengths; the last element is the total. */
    private final long[] bytesBefore;

    private ByteRanges(List<ByteRange> disjoint) {
        starts = disjoint.stream().mapToLong(ByteRange::from).toArray();
        bytesBefore = new long[starts.length + 1];
        for (int i = 0; i < starts.length; i++) {
            bytesBefore[i + 1] = bytesBefore[i] + disjoint.get(i).to() - starts[i];
        }
    }

    /** The ranges must be ascending. Adjacent and overlapping ones are merged. */
    static ByteRanges of(List<ByteRange> ascending) {
        List<ByteRange> disjoint = new ArrayList<>();
        for (ByteRange next : ascending) {
            if (!disjoint.isEmpty() && next.from() <= disjoint.getLast().to()) {
                ByteRange last = disjoint.removeLast();
                disjoint.add(new ByteRange(last.from(), Math.max(last.to(), next.to())));
            } else if (next.from() < next.to()) {
                disjoint.add(next);
            }
        }
        return new ByteRanges(disjoint);
    }

    static ByteRanges whole(long length) {
        return of(List.of(new ByteRange(0, length)));
    }

    long bytes() {
        return bytesBefore[starts.length];
    }

    /** Returns the number of file blocks that the ranges touch. */
    int blockCount(int blockBytes) {
        long blocks = 0;
        long end = 0;
        for (int i = 0; i < starts.length; i++) {
            long first = Math.max(end, starts[i] / blockBytes);
            end = Math.ceilDiv(starts[i] + bytesBefore[i + 1] - bytesBefore[i], blockBytes);
            blocks += end - first;
        }
        return (int) blocks;
    }

    /** Returns how many bytes of the ranges precede a pack offset. */
    long toObjectOffset(long offset) {
        int i = floorIndex(starts, offset);
        return i < 0 ? 0 : Math.min(bytesBefore[i] + offset - starts[i], bytesBefore[i + 1]);
    }

    /** The inverse of {@link #toObjectOffset}. */
    long toPackOffset(long objectOffset) {
        int i = floorIndex(bytesBefore, objectOffset);
        return i >= starts.length ? Long.MAX_VALUE : starts[i] + objectOffset - bytesBefore[i];
    }

    long bytesWithin(long start, long end) {
        return toObjectOffset(end) - toObjectOffset(start);
    }

    /** Returns the ranges clipped to {@code [start, end)}. */
    List<ByteRange> within(long start, long end) {
        List<ByteRange> parts = new ArrayList<>();
        for (int i = Math.max(0, floorIndex(starts, start)); i < starts.length && starts[i] < end; i++) {
            long to = Math.min(end, starts[i] + bytesBefore[i + 1] - bytesBefore[i]);
            if (Math.max(start, starts[i]) < to) {
                parts.add(new ByteRange(Math.max(start, starts[i]), to));
            }
        }
        return parts;
    }

    List<ByteRange> toList() {
        return within(0, Long.MAX_VALUE);
    }

    ByteRanges intersect(ByteRanges other) {
        return of(toList().stream()
                .flatMap(s -> other.within(s.from(), s.to()).stream())
                .toList());
    }

    private static int floorIndex(long[] ascending, long value) {
        int found = Arrays.binarySearch(ascending, value);
        return found >= 0 ? found : -found - 2;
    }

    void write(DataOutput out) throws IOException {
        out.writeInt(starts.length);
        for (ByteRange range : toList()) {
            out.writeInt((int) range.from());
            out.writeInt((int) range.to());
        }
    }

    /** @throws IOException unless the ranges are ascending and end within {@code length} */
    static ByteRanges read(DataInput in, long length) throws IOException {
        List<ByteRange> ascending = new ArrayList<>();
        long end = 0;
        for (int left = in.readInt(); left > 0; left--) {
            ByteRange next = new ByteRange(in.readInt(), in.readInt());
            if (next.from() < end || next.to() <= next.from() || next.to() > length) {
                throw new IOException("its byte ranges are out of order or outside the pack");
            }
            ascending.add(next);
            end = next.to();
        }
        return of(ascending);
    }
}
