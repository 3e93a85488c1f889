package io.holdfast.importers.foreign;

import java.io.IOException;
import java.io.InputStream;

/** Decompresses concatenated members, and ignores trailing zeros, which bsdtar adds when writing to a pipe. */
final class CompressedMembers extends BulkInputStream {
    /** Opens one member, and leaves the source just after it once it is read. */
    interface Decompressor {
        InputStream open(InputStream source) throws IOException;
    }

    private final InputStream source;
    private final Decompressor decompressor;
    private InputStream member = InputStream.nullInputStream();

    /** @param source supports {@code mark}; the caller closes it */
    CompressedMembers(InputStream source, Decompressor decompressor) {
        this.source = source;
        this.decompressor = decompressor;
    }

    @Override
    int readSome(byte[] buffer, int offset, int length) throws IOException {
        int count = member.read(buffer, offset, length);
        while (count < 0 && skipToMember()) {
            member = decompressor.open(source);
            count = member.read(buffer, offset, length);
        }
        return count;
    }

    private boolean skipToMember() throws IOException {
        int next;
        do {
            source.mark(1);
            next = source.read();
        } while (next == 0);
        source.reset();
        return next > 0;
    }
}
