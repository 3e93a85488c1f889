package io.holdfast.replication.ship;

import io.holdfast.chunk.BrokenBackups;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A node's report to other nodes on the replication of its store.
 *
 * @param catchUp the newest time that the peer had to catch up
 * @param damage frames that cannot be shipped because their bytes are damaged, in words; the first
 *     {@value #MAX_DAMAGE} of them
 * @param notes notices about the store that put no backup at risk; same limit
 * @param flow empty for a node that replicates no store, or does not say
 */
public record ShipReport(
        ShipStatus.CatchUp catchUp,
        List<String> damage,
        List<String> notes,
        Optional<ShipFlow> flow) {
    /** The maximum number of damaged frames in a report. */
    public static final int MAX_DAMAGE = 20;

    private static final int MAX_TEXT = BrokenBackups.MAX_CHARS;

    /** Of a node without a store, or without a peer for it. */
    public static final ShipReport NONE = new ShipReport(ShipStatus.CatchUp.NONE, List.of());

    /** Keeps the first {@value #MAX_DAMAGE} of a longer list, and the start of a longer text. */
    public ShipReport {
        damage = brief(damage);
        notes = brief(notes);
    }

    /** One without a flow. */
    public ShipReport(ShipStatus.CatchUp catchUp, List<String> damage, List<String> notes) {
        this(catchUp, damage, notes, Optional.empty());
    }

    /** The same with this flow. */
    public ShipReport with(Optional<ShipFlow> measured) {
        return new ShipReport(catchUp, damage, notes, measured);
    }

    /** One without notes. */
    public ShipReport(ShipStatus.CatchUp catchUp, List<String> damage) {
        this(catchUp, damage, List.of());
    }

    private static List<String> brief(List<String> said) {
        return said.stream()
                .limit(MAX_DAMAGE)
                .map(d -> d.substring(0, Math.min(d.length(), MAX_TEXT)))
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

    /** Of two stores of one site, without their flows. */
    public ShipReport plus(ShipReport other) {
        return new ShipReport(
                catchUp.plus(other.catchUp),
                Stream.concat(damage.stream(), other.damage.stream()).toList(),
                Stream.concat(notes.stream(), other.notes.stream()).toList());
    }
}
