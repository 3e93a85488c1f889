package io.holdfast.web.page;

import io.holdfast.node.api.ApiException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;

/**
 * The bounded buffer that a page is rendered into. Pages repeat and escape client-supplied text, so their total size is capped at
 * {@value #MAX_BYTES} bytes.
 */
public final class PageBuffer extends OutputStream {
    static final int MAX_BYTES = 8 << 20;

    private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    private long bytesWritten;

    private PageBuffer() {}

    /** A template with its values. */
    public interface Rendering {
        void writeTo(Writer out) throws IOException;
    }

    /**
     * Renders a page as UTF-8.
     *
     * @throws ApiException REFUSED if it is too large
     */
    static byte[] render(Rendering rendering) {
        PageBuffer page = new PageBuffer();
        try (Writer out = new OutputStreamWriter(page, StandardCharsets.UTF_8)) {
            rendering.writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (page.bytesWritten > MAX_BYTES) {
            throw ApiException.refused("This page is too large to be shown.", "Use the holdfast command instead.");
        }
        return page.buffer.toByteArray();
    }

    @Override
    public void write(int one) {
        write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        bytesWritten += length;
        if (bytesWritten <= MAX_BYTES) {
            buffer.write(bytes, offset, length);
        }
    }
}
