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
    private static final Escaper FILENAME_ESCAPER = new PercentEscaper("-._", false);

    private final BrowseApi api;
    private final UUID downloadId;
    private ByteArrayInputStream block = new ByteArrayInputStream(new byte[0]);
    private long fetchedBytes;
    private boolean isLastBlock;

    private DownloadResponse(BrowseApi api, UUID downloadId) {
        this.api = api;
        this.downloadId = downloadId;
    }

    /**
     * Whether to show download links for this backup. True if no node answers, so that clicking shows the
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
        body.fetchNextBlock(); // fetch now, so that an early failure can still show an error page
        return HttpResponse.ok(new StreamedFile(
                        body,
                        MediaType.APPLICATION_OCTET_STREAM_TYPE,
                        0,
                        Objects.requireNonNullElse(download.size(), -1L)))
                .contentType(MediaType.APPLICATION_OCTET_STREAM_TYPE)
                .header("Cache-Control", "no-store")
                .header(
                        "Content-Disposition",
                        "attachment; filename*=UTF-8''" + FILENAME_ESCAPER.escape(download.name()));
    }

    private void fetchNextBlock() {
        BrowseApi.Block next = api.readDownload(new BrowseApi.BlockRequest(downloadId, fetchedBytes));
        block = new ByteArrayInputStream(Base64.getDecoder().decode(next.data()));
        fetchedBytes += block.available();
        isLastBlock = next.last();
    }

    private ByteArrayInputStream currentBlock() throws IOException {
        try {
            while (block.available() == 0 && !isLastBlock) {
                fetchNextBlock();
            }
            return block;
        } catch (ApiException e) {
            LOG.warn("Download failed after {} bytes: {}", fetchedBytes, e.getMessage());
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public int read() throws IOException {
        return currentBlock().read();
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        return currentBlock().read(into, offset, length);
    }
}
