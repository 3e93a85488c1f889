package io.holdfast.node.api;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A test, a rehearsal, a change of the active site or a run of a plan, as the history keeps it. Targets are those of that time.
 *
 * @param id of the run or of the rehearsal's report, which may be gone
 * @param plan absent unless it ran one
 * @param site where the clients or the backup service were to run
 * @param by empty for a rehearsal
 * @param started for a failover, when the site took over
 * @param seconds how long it took; for a failover, since {@code lastContact}. Absent when unknown
 * @param lastContact with the lost site, from which the loss is counted; absent when none was lost, or when it is unknown
 * @param sources the worst {@value #MAX_SOURCES}, worst first; none for a switchover, which moves only the backup service
 * @param sourcesOmitted how many more there were
 * @param findings the first things that went wrong, in words that may be a client's
 */
public record RecoveryEvent(
        UUID id,
        Kind kind,
        @Nullable String plan,
        String site,
        String by,
        Moment started,
        @Nullable Double seconds,
        Result result,
        @Nullable Moment lastContact,
        List<Source> sources,
        int sourcesOmitted,
        List<String> findings) {
    /** A run of a plan never has more. */
    public static final int MAX_SOURCES = 2_000;

    private static final int MAX_FINDINGS = 5;
    private static final int MAX_NAME_CHARS = 200;
    private static final int MAX_FINDING_CHARS = 400;

    private static final Comparator<Source> WORST_FIRST = Comparator.comparing(
                    Source::lost, Comparator.nullsLast(Measure.WORST_FIRST))
            .thenComparing(Source::client)
            .thenComparing(Source::source);

    public RecoveryEvent {
        sourcesOmitted += Math.max(0, sources.size() - MAX_SOURCES);
        sources = sources.stream().sorted(WORST_FIRST).limit(MAX_SOURCES).toList();
        findings = findings.stream()
                .limit(MAX_FINDINGS)
                .map(text -> shorten(text, MAX_FINDING_CHARS))
                .toList();
    }

    /** What took place. */
    public enum Kind {
        TEST,
        REHEARSAL,
        FAILOVER,
        SWITCHOVER,
        /** A run of a plan with the newest data. */
        RECOVERY,
        /** A run of a plan with earlier data. */
        REWIND,
        MOVE
    }

    /** How it ended. */
    public enum Result {
        COMPLETE,
        WARNINGS,
        /** A test that has left something out, and so proves nothing. */
        NOT_TESTED,
        FAILED,
        CANCELLED;

        public boolean succeeded() {
            return this == COMPLETE || this == WARNINGS;
        }
    }

    /** What became of a source. */
    public enum Fate {
        RESTORED,
        NOT_RESTORED,
        /** The machine has kept the data that it had. */
        KEPT,
        /** A failover or rehearsal only finds what could be restored. */
        BACKED_UP
    }

    /**
     * One source of a client.
     *
     * @param asOf the moment of its data; absent when unknown
     * @param lost from then until the loss, or else until the start; absent if the machine has kept its data
     * @param took from the start until its step had ended; for a move, from the first stop. Absent without a plan
     */
    public record Source(
            String client,
            String source,
            Fate fate,
            @Nullable Moment asOf,
            @Nullable Measure lost,
            @Nullable Measure took) {
        public Source {
            source = shorten(source, MAX_NAME_CHARS);
        }
    }

    /** A client chooses these texts. */
    private static String shorten(String text, int maxChars) {
        String line = text.replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]", " ");
        return line.codePointCount(0, line.length()) <= maxChars
                ? line
                : line.substring(0, line.offsetByCodePoints(0, maxChars - 3)) + "...";
    }

    public List<Measure> losses() {
        return sources.stream().map(Source::lost).filter(Objects::nonNull).toList();
    }

    public List<Measure> times() {
        return sources.stream().map(Source::took).filter(Objects::nonNull).toList();
    }

    /** Without the sources of other clients, and without the findings, which may be about those. */
    public RecoveryEvent restrictedTo(Predicate<String> client) {
        return new RecoveryEvent(
                id,
                kind,
                plan,
                site,
                by,
                started,
                seconds,
                result,
                lastContact,
                sources.stream().filter(one -> client.test(one.client())).toList(),
                sourcesOmitted,
                List.of());
    }
}
