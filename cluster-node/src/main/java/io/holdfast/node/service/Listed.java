package io.holdfast.node.service;

import io.holdfast.agent.files.PathBytes;
import io.holdfast.agent.proto.v1.ListEntry;
import io.holdfast.node.api.EntryView;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * The entries of a data piece that an agent lists, as many as one answer holds: whoever owns the agent
 * decides how many there are, and how long. Pure.
 */
final class Listed {
    static final int MAX_ENTRIES = 50_000;
    static final long MAX_BYTES = 4 << 20;

    private Listed() {}

    /** Reads no further than it needs to; when more is left, an entry of type {@code more} says so. */
    static List<EntryView> of(Iterator<ListEntry> found) {
        List<EntryView> entries = new ArrayList<>();
        long bytes = 0;
        while (found.hasNext()) {
            ListEntry next = found.next();
            bytes += next.getSerializedSize();
            if (entries.size() == MAX_ENTRIES || bytes > MAX_BYTES) {
                entries.add(EntryView.more(entries.size()));
                break;
            }
            entries.add(entry(next));
        }
        return entries;
    }

    private static EntryView entry(ListEntry e) {
        return new EntryView(
                PathBytes.text(e.getPath().toByteArray()),
                e.getType().equals(EntryView.more(0).type()) ? "unknown" : e.getType(),
                e.getMode(),
                e.getUid(),
                e.getGid(),
                e.getMtimeMicros(),
                e.getSize(),
                e.getLinkTarget().isEmpty()
                        ? null
                        : PathBytes.text(e.getLinkTarget().toByteArray()));
    }
}
