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
 * @param entries the beginning of the batch
 * @param aside those among them that cannot be applied, with the reason
 * @param again entries that were set aside before, and can be applied now
 * @param waiting the entry after them, if it waits
 */
record CheckedOutboxBatch(
        List<OutboxEntry> entries,
        Map<Long, String> aside,
        List<OutboxEntry> again,
        @Nullable OutboxEntry waiting,
        String why) {

    /** How the reason ends of a row that waits for its piece. */
    static final String NOT_DURABLE = " is not durable at this site";

    /**
     * How many entries may wait before nobody looks whether one behind them can be applied. Those of the client whose row waits
     * first do not count: it may be stolen, and have written more than this site will ever take.
     */
    private static final int LOOK_AHEAD = 50;

    /** A longer batch may have been cut off for its length, which agents have a part in. */
    private static final int LONG_BYTES = 2 << 20;

    /**
     * Asks the gate about each piece of a batch that is new here.
     *
     * @param cursor the last entry that is applied or set aside
     * @param fresh the end of the batch that lies after the cursor
     * @param known pieces that have a row or a tombstone here
     * @param before entries that were set aside before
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
            end = batch.size(); // else nobody might ever see what is behind them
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
