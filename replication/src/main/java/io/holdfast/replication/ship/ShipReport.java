package io.holdfast.replication.ship;

import io.holdfast.chunk.BrokenBackups;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A node's report to other nodes on the replication of its store.
 *
 * @param catchUp the peer's latest catch-up
 * @param damage descriptions of the first {@value #MAX_DAMAGE} frames that cannot be shipped because they are damaged
 * @param notes notices about the store that put no backup at risk; same limit
 * @param flow empty if the node replicates no store, or does not report it
 */
public record ShipReport(ShipStatus.CatchUp catchUp, List<String> damage, List<String> notes, Optional<ShipFlow> flow) {
    /** The maximum number of damaged frames in a report. */
    public static final int MAX_DAMAGE = 20;

    private static final int MAX_TEXT_CHARS = BrokenBackups.MAX_CHARS;

    /** The report of a node without a store, or whose store has no peer. */
    public static final ShipReport NONE = new ShipReport(ShipStatus.CatchUp.NONE, List.of());

    /** Truncates long lists and texts. */
    public ShipReport {
        damage = truncate(damage);
        notes = truncate(notes);
    }

    public ShipReport(ShipStatus.CatchUp catchUp, List<String> damage, List<String> notes) {
        this(catchUp, damage, notes, Optional.empty());
    }

    public ShipReport withFlow(Optional<ShipFlow> measured) {
        return new ShipReport(catchUp, damage, notes, measured);
    }

    public ShipReport(ShipStatus.CatchUp catchUp, List<String> damage) {
        this(catchUp, damage, List.of());
    }

    private static List<String> truncate(List<String> messages) {
        return messages.stream()
                .limit(MAX_DAMAGE)
                .map(d -> d.substring(0, Math.min(d.length(), MAX_TEXT_CHARS)))
                .toList();
    }

    static ShipReport of(ShipStatus.CatchUp catchUp, List<ShipStatus.Damage> damage) {
        return new ShipReport(
                catchUp,
                damage.stream()
                        .limit(MAX_DAMAGE)
                        .map(d -> d.id() + " at " + d.after() + ": " + d.message())
                        .toList());
    }

    /** Merges the reports of two stores of one site, dropping their flows. */
    public ShipReport plus(ShipReport other) {
        return new ShipReport(
                catchUp.plus(other.catchUp),
                Stream.concat(damage.stream(), other.damage.stream()).toList(),
                Stream.concat(notes.stream(), other.notes.stream()).toList());
    }
}
