package io.holdfast.standard;

import java.time.Instant;
import java.util.Base64;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;

/**
 * The moments to which a {@link Continuous} backup can restore, in whole seconds by its client's clock.
 *
 * @param moments in base64url, a bit for each second from {@code from} on, set if that second is stored. Empty for a log, which has all
 */
public record Coverage(Instant from, Instant until, String moments) {

    /** The optional field of a piece that has the {@link #text}. */
    public static final String FIELD = "covers";

    /** The longest range with single moments, in seconds: twice the duration of a job. */
    public static final int MAX_SECONDS = 7200;

    /** Every second of a range, both ends inclusive. */
    public Coverage(Instant from, Instant until) {
        this(from, until, "");
    }

    /** A single moment. */
    public static Coverage at(Instant moment) {
        return new Coverage(moment, moment).plus(moment);
    }

    /** Reads a piece's optional fields. Returns empty if the field is malformed, since it comes from an untrusted agent. */
    public static Optional<Coverage> of(Map<String, String> fields) {
        String text = fields.getOrDefault(FIELD, "");
        if (!text.matches("\\d{1,11}-\\d{1,11}( [\\w-]{2," + (MAX_SECONDS / 6 + 4) + "})?")) {
            return Optional.empty();
        }
        String[] words = text.split("[- ]", 3);
        Coverage parsed = new Coverage(
                Instant.ofEpochSecond(Long.parseLong(words[0])),
                Instant.ofEpochSecond(Long.parseLong(words[1])),
                words.length > 2 ? words[2] : "");
        return Optional.of(parsed).filter(Coverage::isWellFormed);
    }

    private boolean isWellFormed() {
        return moments.isEmpty()
                || (moments.length() % 4 != 1 && bits().get(0) && bits().length() - 1 == secondsTo(until));
    }

    /** Seconds since 1970 as {@code FROM-UNTIL}, and then any {@link #moments}. */
    public String text() {
        return (from.getEpochSecond() + "-" + until.getEpochSecond() + " " + moments).strip();
    }

    /** Adds a single moment, at most {@link #MAX_SECONDS} after the first and not before the last. */
    public Coverage plus(Instant moment) {
        BitSet next = bits();
        next.set((int) secondsTo(moment));
        return new Coverage(
                from, moment, Base64.getUrlEncoder().withoutPadding().encodeToString(next.toByteArray()));
    }

    /** Whether the moment is within the range, both ends inclusive. */
    public boolean has(Instant moment) {
        return !moment.isBefore(from) && !moment.isAfter(until);
    }

    /** The last stored moment that is not after a limit. */
    public Optional<Instant> lastUpTo(Instant limit) {
        if (!has(limit)) {
            return Optional.of(until).filter(limit::isAfter);
        }
        long seconds = secondsTo(limit);
        return Optional.of(from.plusSeconds(moments.isEmpty() ? seconds : bits().previousSetBit((int) seconds)));
    }

    /** The first stored moment that is not before a whole second. */
    public Optional<Instant> firstFrom(Instant second) {
        if (!has(second)) {
            return Optional.of(from).filter(second::isBefore);
        }
        return Optional.of(moments.isEmpty() ? second : from.plusSeconds(bits().nextSetBit((int) secondsTo(second))));
    }

    private long secondsTo(Instant moment) {
        return moment.getEpochSecond() - from.getEpochSecond();
    }

    private BitSet bits() {
        return BitSet.valueOf(Base64.getUrlDecoder().decode(moments));
    }
}
