package io.holdfast.web.page;

import com.google.common.escape.Escaper;
import com.google.common.net.PercentEscaper;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BrowseApi;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.server.types.files.StreamedFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Base64;
import java.util.Objects;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes a download from a node on to a browser. A failure cuts the connection, so the browser shows the download as failed. */
public final class DownloadResponse extends InputStream {
    private static final Logger LOG = LoggerFactory.getLogger(DownloadResponse.class);
    private static final Escaper RFC_8187 = new PercentEscaper("-._", false);

    private final BrowseApi api;
    private final UUID id;
    private ByteArrayInputStream block = new ByteArrayInputStream(new byte[0]);
    private long fetched;
    private boolean last;

    private DownloadResponse(BrowseApi api, UUID id) {
        this.api = api;
        this.id = id;
    }

    /**
     * Whether to show download links for this backup. False on 0.2 nodes. True if no node answers, so that clicking shows the
     * error.
     */
    public static boolean isOffered(BrowseApi api, UUID piece) {
        try {
            return api.downloadable(piece).allowed();
        } catch (ApiException e) {
            return e.kind() == ApiException.Kind.UNAVAILABLE;
        }
    }

    /** Starts downloading {@code path}, which is relative to the backup's root. */
    public static HttpResponse<?> of(BrowseApi api, UUID piece, String path) {
        BrowseApi.Download download = api.startDownload(new BrowseApi.DownloadRequest(piece, path));
        DownloadResponse body = new DownloadResponse(api, download.id());
        body.fetch(); // fetch now, so that an early failure can still show an error page
        return HttpResponse.ok(
                        new StreamedFile(
                                body,
                                MediaType.APPLICATION_OCTET_STREAM_TYPE,
                                0,
                                Objects.requireNonNullElse(download.size(), -1L)))
                .contentType(MediaType.APPLICATION_OCTET_STREAM_TYPE)
                .header("Cache-Control", "no-store")
                .header(
                        "Content-Disposition",
                        "attachment; filename*=UTF-8''" + RFC_8187.escape(download.name()));
    }

    private void fetch() {
        BrowseApi.Block next = api.readDownload(new BrowseApi.BlockRequest(id, fetched));
        block = new ByteArrayInputStream(Base64.getDecoder().decode(next.data()));
        fetched += block.available();
        last = next.last();
    }

    private ByteArrayInputStream filled() throws IOException {
        try {
            while (block.available() == 0 && !last) {
                fetch();
            }
            return block;
        } catch (ApiException e) {
            LOG.warn("Download failed after {} bytes: {}", fetched, e.getMessage());
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public int read() throws IOException {
        return filled().read();
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        return filled().read(into, offset, length);
    }
}
