package io.holdfast.catalog;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The part of a replicated outbox batch that has passed the {@link PiecePresenceCheck}.
 *
 * @param entries the prefix of the batch to process
 * @param deferred why entries of that prefix cannot be applied, by sequence number
 * @param again previously deferred entries that can be applied now
 * @param waiting the first entry after the prefix, if any
 */
record CheckedOutboxBatch(
        List<OutboxEntry> entries,
        Map<Long, String> deferred,
        List<OutboxEntry> again,
        @Nullable OutboxEntry waiting,
        String reason) {

    /** The end of the stored reason of a row that waits for its piece. */
    static final String NOT_DURABLE_SUFFIX = " is not durable at this site";

    /**
     * How many waiting entries are passed in search of one that can be applied. Those of the first waiting client do not count:
     * it may be compromised, and have written more than this site will ever accept.
     */
    private static final int MAX_LOOK_AHEAD = 50;

    /** A larger batch may have been truncated by the reply size limit, which agents can provoke with long rows. */
    private static final int LARGE_BATCH_BYTES = 2 << 20;

    /**
     * Runs the presence check on each new piece of a batch.
     *
     * @param cursor the last entry that is applied or deferred
     * @param fresh the entries of the batch after the cursor
     * @param known the pieces that have a row or a tombstone here
     * @param deferredSeqs the previously deferred entries
     */
    static CheckedOutboxBatch of(
            List<OutboxEntry> batch,
            long cursor,
            List<OutboxEntry> fresh,
            Set<String> known,
            Set<Long> deferredSeqs,
            PiecePresenceCheck presenceCheck) {
        List<OutboxEntry> again = batch.stream()
                .filter(e -> e.seq() <= cursor && deferredSeqs.contains(e.seq()))
                .filter(e -> waitReason(e.change(), known, presenceCheck) == null)
                .toList();
        Map<Long, String> held = new TreeMap<>();
        int end = batch.size() - fresh.size();
        int at = end;
        Optional<UUID> first = Optional.empty();
        int ofFirst = 0;
        for (OutboxEntry entry : fresh) {
            at++;
            Optional<UUID> client = entry.change()
                    .writtenRow()
                    .filter(_ -> isNewRow(entry.change(), known))
                    .map(row -> row.record().client());
            String reason = ofFirst > MAX_LOOK_AHEAD && client.equals(first)
                    ? "an earlier piece of its client" + NOT_DURABLE_SUFFIX
                    : waitReason(entry.change(), known, presenceCheck);
            if (reason != null) {
                held.put(entry.seq(), reason);
                first = first.or(() -> client);
                ofFirst += client.equals(first) ? 1 : 0;
                if (held.size() - ofFirst > MAX_LOOK_AHEAD) {
                    break;
                }
            } else {
                end = at;
            }
        }
        if (end < batch.size()
                && held.size() == ofFirst
                && (ofFirst > MAX_LOOK_AHEAD || serializedSize(fresh) > LARGE_BATCH_BYTES)) {
            end = batch.size(); // or later entries might never be reached
        }
        OutboxEntry waiting = end < batch.size() ? batch.get(end) : null;
        String reason = waiting == null ? "" : held.getOrDefault(waiting.seq(), "");
        return new CheckedOutboxBatch(batch.subList(0, end), held, again, waiting, reason);
    }

    private static long serializedSize(List<OutboxEntry> entries) {
        return entries.stream()
                .mapToLong(e -> CatalogCodec.entry(e).getSerializedSize())
                .sum();
    }

    private static boolean isNewRow(CatalogChange change, Set<String> known) {
        return change.writtenRow().isPresent() && !known.contains(change.piece().toString());
    }

    private static @Nullable String waitReason(
            CatalogChange change, Set<String> known, PiecePresenceCheck presenceCheck) {
        if (!isNewRow(change, known)) {
            return null;
        }
        CatalogRow row = change.writtenRow().orElseThrow();
        try {
            return presenceCheck.isDurable(row.header())
                    ? null
                    : "its PIECE frame " + row.header() + NOT_DURABLE_SUFFIX;
        } catch (IOException e) {
            return "its storage could not be asked: " + e.getMessage();
        }
    }
}
