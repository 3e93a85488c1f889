package io.holdfast.agent.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.holdfast.agent.orders.DownloadPermit;
import io.holdfast.agent.piece.HeapGuard;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.OmissionReport;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.DownloadReply;
import io.holdfast.agent.tree.FileContent;
import io.holdfast.agent.tree.TextNames;
import io.holdfast.agent.tree.TreeDiff;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.PathBytes;
import io.holdfast.common.PathEscaper;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Streams a file, or a folder as a zip, for download. The agent has no archive library, so this uses the JDK's zip, which
 * supports neither modes nor links.
 */
public final class DownloadWriter implements TreeDiff.Sink {
    private static final int REPLY_BYTES = 256 << 10;
    private static final int MAX_SKIPPED_PATHS = 1_000;

    /** The heap reserved per entry, since a zip's directory stays in memory until the end. */
    private static final int ENTRY_HEAP_BYTES = 1 << 10;

    private final PieceReader piece;
    private final ZipOutputStream zip;
    private final byte[] rootName;
    private final List<String> skippedPaths = new ArrayList<>();
    private long skippedCount;

    private DownloadWriter(PieceReader piece, OutputStream out, byte[] rootName) {
        this.piece = piece;
        this.zip = new ZipOutputStream(out);
        this.rootName = rootName;
    }

    /** Sends the file or folder named by a verified permit. */
    public static void run(DownloadPermit permit, PieceReader piece, Consumer<DownloadReply> replies)
            throws IOException {
        if (!piece.header().record().piece().equals(permit.piece())) {
            throw new JobFailed("The permit is for another backup");
        }
        // The audit log quotes these messages, so they name no file.
        ManifestEntry entry =
                piece.entry(permit.path()).orElseThrow(() -> new JobFailed("The backup has no such path"));
        boolean folder = entry.type() == ManifestEntry.Type.DIRECTORY;
        if (!folder && entry.type() != ManifestEntry.Type.FILE) {
            throw new JobFailed("A link or special file cannot be downloaded; restore it");
        }
        replies.accept(
                DownloadReply.newBuilder().setZip(folder).setSize(entry.size()).build());
        OutputStream out = new BufferedOutputStream(new Replies(replies), REPLY_BYTES);
        if (folder) {
            new DownloadWriter(piece, out, entry.name().length > 0 ? entry.name() : "backup".getBytes(UTF_8))
                    .writeZip(
                            entry,
                            OmissionReport.of(piece, List.of(permit.path())).lines());
        } else {
            new FileContent(piece, entry).copyTo(out);
        }
        out.flush();
    }

    /** Writes a folder as a zip. On failure the zip is left unfinished, so that it cannot be mistaken for a complete one. */
    private void writeZip(ManifestEntry folder, List<String> omissions) throws IOException {
        zip.setLevel(Deflater.BEST_SPEED);
        TreeDiff.walk(piece, folder, this);
        if (skippedCount > 0) {
            zip.putNextEntry(new ZipEntry("NOT-INCLUDED.txt"));
            zip.write(("Links and special files are not in this zip; a restore brings them back. Left out: "
                            + skippedCount
                            + "\n\n"
                            + String.join("\n", skippedPaths)
                            + (skippedCount > MAX_SKIPPED_PATHS ? "\n...\n" : "\n"))
                    .getBytes(UTF_8));
        }
        if (!omissions.isEmpty()) {
            zip.putNextEntry(new ZipEntry("NOT-IN-THE-BACKUP.txt"));
            zip.write((String.join("\n", omissions) + "\n").getBytes(UTF_8));
        }
        zip.close();
    }

    @Override
    public void accept(TreeDiff.Change change) throws IOException {
        ManifestEntry entry = change.entry();
        byte[] path = change.path().length == 0 ? rootName : PathBytes.join(rootName, change.path());
        boolean folder = entry.type() == ManifestEntry.Type.DIRECTORY;
        if (!folder && entry.type() != ManifestEntry.Type.FILE) {
            if (skippedCount++ < MAX_SKIPPED_PATHS) {
                skippedPaths.add(PathEscaper.of(path));
            }
            return;
        }
        HeapGuard.HEAP.require(ENTRY_HEAP_BYTES);
        zip.putNextEntry(new ZipEntry(TextNames.zipEntryName(path) + (folder ? "/" : ""))
                .setLastModifiedTime(FileTime.from(entry.attributes().modified().seconds(), TimeUnit.SECONDS)));
        new FileContent(piece, entry).copyTo(zip);
    }

    @Override
    public void onDamaged(byte[] path, String reason) throws IOException {
        throw new StoreException.Corrupt("A folder is damaged: " + reason);
    }

    private static final class Replies extends OutputStream {
        private final Consumer<DownloadReply> replies;

        Replies(Consumer<DownloadReply> replies) {
            this.replies = replies;
        }

        @Override
        public void write(int b) {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            for (int at = 0; at < length; at += REPLY_BYTES) {
                replies.accept(DownloadReply.newBuilder()
                        .setData(ByteString.copyFrom(bytes, offset + at, Math.min(REPLY_BYTES, length - at)))
                        .build());
            }
        }
    }
}
