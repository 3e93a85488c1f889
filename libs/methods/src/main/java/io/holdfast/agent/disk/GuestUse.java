package io.holdfast.agent.disk;

import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Whether a guest is in use, which decides whether a plan starts it: a retired one must not come up beside its successor. Pure. */
enum GuestUse {
    IN_USE,
    RETIRED,
    /** The guest stays off, with a warning. */
    UNKNOWN;

    /** How long a guest may be off and still be in use, as before a move. */
    private static final Duration MAX_PAUSE = Duration.ofHours(12);

    private static final Duration RETIRED_AFTER = Duration.ofDays(3);
    private static final String NOTE_KEY = "use";

    /** What the agent last knew of a guest. */
    record Sighting(Kind kind, Instant time) {
        enum Kind {
            RUNNING,
            /** The guest was found shut off, after it was seen running. */
            STOPPED,
            /** A restore has written a retired guest's disks, which is no sign of use. */
            RESTORED_RETIRED
        }
    }

    /**
     * Judges a guest that is shut off.
     *
     * @param lastTrace when it may last have run, by its files; empty if they do not tell
     */
    static GuestUse of(Optional<Sighting> sighting, boolean autostart, Optional<Instant> lastTrace, Instant now) {
        Instant longAgo = now.minus(RETIRED_AFTER);
        Instant quietSince = timeOf(sighting, Sighting.Kind.RESTORED_RETIRED)
                .filter(longAgo::isBefore)
                .orElse(longAgo);
        boolean isQuiet = lastTrace.filter(trace -> !trace.isAfter(quietSince)).isPresent();
        Optional<Instant> running = timeOf(sighting, Sighting.Kind.RUNNING);
        if (running.isPresent()) {
            // Its host may have crashed, which leaves no trace on a device.
            return isQuiet && running.get().isBefore(longAgo) ? UNKNOWN : IN_USE;
        }
        if (timeOf(sighting, Sighting.Kind.STOPPED)
                .filter(now.minus(MAX_PAUSE)::isBefore)
                .isPresent()) {
            return IN_USE;
        }
        if (isQuiet) {
            return autostart ? UNKNOWN : RETIRED;
        }
        return autostart ? IN_USE : UNKNOWN;
    }

    private static Optional<Instant> timeOf(Optional<Sighting> sighting, Sighting.Kind kind) {
        return sighting.filter(seen -> seen.kind() == kind).map(Sighting::time);
    }

    /** The backup of a running guest has no note, nor has any of release 0.4. */
    static GuestUse notedIn(StoredDump stored) {
        return stored.note(NOTE_KEY)
                .map(word -> switch (word) {
                    case "IN_USE" -> IN_USE;
                    case "RETIRED" -> RETIRED;
                    default -> UNKNOWN;
                })
                .orElse(IN_USE);
    }

    void noteIn(DumpWriter dump) {
        dump.addNote(NOTE_KEY, name());
    }

    static String unknownWarning(String name) {
        return "Guest %s stays shut off, because it is unknown whether it is in use. If it is, run: virsh start '%s'"
                .formatted(name, name);
    }
}
