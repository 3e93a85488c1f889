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
        Map<Long, String> aside,
        List<OutboxEntry> again,
        @Nullable OutboxEntry waiting,
        String why) {

    /** The end of the stored reason of a row that waits for its piece. */
    static final String NOT_DURABLE = " is not durable at this site";

    /**
     * How many waiting entries are passed in search of one that can be applied. Those of the first waiting client do not count:
     * it may be compromised, and have written more than this site will ever accept.
     */
    private static final int LOOK_AHEAD = 50;

    /** A larger batch may have been truncated by the reply size limit, which agents can provoke with long rows. */
    private static final int LONG_BYTES = 2 << 20;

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
            Set<Long> before,
            PiecePresenceCheck gate) {
        List<OutboxEntry> again =
                batch.stream()
                        .filter(e -> e.seq() <= cursor && before.contains(e.seq()))
                        .filter(e -> whyItWaits(e.change(), known, gate) == null)
                        .toList();
        Map<Long, String> held = new TreeMap<>();
        int end = batch.size() - fresh.size();
        int at = end;
        Optional<UUID> first = Optional.empty();
        int ofFirst = 0;
        for (OutboxEntry entry : fresh) {
            at++;
            Optional<UUID> client =
                    entry.change()
                            .written()
                            .filter(_ -> isNewRow(entry.change(), known))
                            .map(row -> row.record().client());
            String why =
                    ofFirst > LOOK_AHEAD && client.equals(first)
                            ? "an earlier piece of its client" + NOT_DURABLE
                            : whyItWaits(entry.change(), known, gate);
            if (why != null) {
                held.put(entry.seq(), why);
                first = first.or(() -> client);
                ofFirst += client.equals(first) ? 1 : 0;
                if (held.size() - ofFirst > LOOK_AHEAD) {
                    break;
                }
            } else {
                end = at;
            }
        }
        if (end < batch.size()
                && held.size() == ofFirst
                && (ofFirst > LOOK_AHEAD || bytes(fresh) > LONG_BYTES)) {
            end = batch.size(); // or later entries might never be reached
        }
        OutboxEntry waiting = end < batch.size() ? batch.get(end) : null;
        String why = waiting == null ? "" : held.getOrDefault(waiting.seq(), "");
        return new CheckedOutboxBatch(batch.subList(0, end), held, again, waiting, why);
    }

    private static long bytes(List<OutboxEntry> entries) {
        return entries.stream().mapToLong(e -> CatalogCodec.entry(e).getSerializedSize()).sum();
    }

    private static boolean isNewRow(CatalogChange change, Set<String> known) {
        return change.written().isPresent() && !known.contains(change.piece().toString());
    }

    private static @Nullable String whyItWaits(
            CatalogChange change, Set<String> known, PiecePresenceCheck gate) {
        if (!isNewRow(change, known)) {
            return null;
        }
        CatalogRow row = change.written().orElseThrow();
        try {
            return gate.isDurable(row.header())
                    ? null
                    : "its PIECE frame " + row.header() + NOT_DURABLE;
        } catch (IOException e) {
            return "its storage could not be asked: " + e.getMessage();
        }
    }
}
