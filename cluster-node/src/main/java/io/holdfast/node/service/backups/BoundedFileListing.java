package io.holdfast.node.service.backups;

import com.google.common.primitives.Bytes;
import io.holdfast.agent.files.PieceListingJob;
import io.holdfast.agent.proto.v1.ListEntry;
import io.holdfast.common.PathBytes;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.jobs.AgentReportTruncator;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * An agent's listing of a piece, cut to fit one response, since the agent controls the number and length of entries. Pure.
 */
final class BoundedFileListing {
    static final int MAX_ENTRIES = 50_000;

    /** Limit on the total length of the escaped paths, which may be four times their size in bytes. */
    private static final long MAX_CHARS = 4 << 20;

    /** No file system allows longer names, and a web page repeats each name several times, escaped. */
    private static final int MAX_NAME_BYTES = 1024;

    private static final Set<String> TYPES =
            Set.of("file", "directory", "symlink", "hardlink", "fifo", "socket", "device");

    private BoundedFileListing() {}

    /** Reads entries up to the limits. A truncated listing ends with an entry of type {@code more}. */
    static List<EntryView> of(Iterator<ListEntry> found, String folder, boolean recursive) {
        // Everything after the requested folder's path counts toward the name's length.
        int maxParentBytes = recursive ? Integer.MAX_VALUE : folder.getBytes(StandardCharsets.UTF_8).length + 1;
        List<EntryView> entries = new ArrayList<>();
        long chars = 0;
        while (found.hasNext()) {
            ListEntry reported = found.next();
            if (reported.getType().equals(PieceListingJob.CLOSED_FOLDERS_TYPE)) {
                entries.add(EntryView.closed(AgentReportTruncator.clampCount(reported.getSize())));
                break;
            }
            EntryView next = entry(reported, maxParentBytes);
            chars += next.path().length()
                    + Objects.toString(next.linkTarget(), "").length();
            if (entries.size() == MAX_ENTRIES || chars > MAX_CHARS) {
                entries.add(EntryView.more(entries.size()));
                break;
            }
            entries.add(next);
        }
        return entries;
    }

    private static String truncatedPath(byte[] path, int maxParentBytes) {
        int from = Math.min(maxParentBytes, Bytes.lastIndexOf(path, (byte) '/') + 1);
        int name = path.length - from;
        return name <= MAX_NAME_BYTES
                ? PathBytes.text(path)
                : PathBytes.text(Arrays.copyOf(path, from + MAX_NAME_BYTES)) + "... (" + name + " bytes)";
    }

    private static EntryView entry(ListEntry e, int maxParentBytes) {
        return new EntryView(
                truncatedPath(e.getPath().toByteArray(), maxParentBytes),
                TYPES.contains(e.getType()) ? e.getType() : "unknown",
                e.getMode(),
                e.getUid(),
                e.getGid(),
                e.getMtimeMicros(),
                e.getSize(),
                e.getLinkTarget().isEmpty()
                        ? null
                        : PathBytes.text(e.getLinkTarget().toByteArray()),
                e.getBlockDevice() ? true : null,
                e.getContentId() == 0 ? null : Long.toHexString(e.getContentId()));
    }
}
