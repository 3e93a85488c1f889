package io.holdfast.standard;

import java.time.Instant;
import java.util.Optional;

/**
 * An entry in the audit log's hash chain. In the cluster state, on disk and in an export it is the same line of JSON, whose
 * last field, {@code hash}, is the SHA-256 of the line without that field. Each line includes the previous line's hash, so the
 * newest hash authenticates them all.
 *
 * @param number position in the log, from 1
 * @param previous hash of the previous entry; {@link #START} for the first
 * @param entered when it was committed to the cluster state, by the leader's clock
 * @param epoch the epoch in which it was committed
 * @param carriedBy the node that recovered it from a chain abandoned by a failover; otherwise empty
 * @param noted the audited action
 */
public record AuditEntry(
        long number, String previous, Instant entered, String epoch, String carriedBy, NotedDeed noted) {
    /** The {@code previous} hash of the first entry. */
    public static final String START = "0".repeat(64);

    /** Entries per part, the unit in which the log is stored, verified and transferred. */
    public static final int PART = 500;

    private static final int HASH_SUFFIX_LENGTH = end(START).length();

    /** Returns the zero-based index of the part that contains the given entry. */
    public static long partOf(long number) {
        return Math.floorDiv(number - 1, PART);
    }

    /** Returns the entry as one line of JSON, including its hash. */
    public String line() {
        String body = noted.toJsonBuilder()
                .put("number", number)
                .put("previous", previous)
                .put("entered", entered.toString())
                .put("epoch", epoch)
                .put("carriedBy", carriedBy)
                .build()
                .print();
        return body.substring(0, body.length() - 1) + end(Sha256.hex(body));
    }

    /** Returns the JSON suffix of a line that has this hash. */
    public static String end(String hash) {
        return ",\"hash\":\"" + hash + "\"}";
    }

    /** Returns the hash stated in a line, unverified; empty if the line is too short. */
    public static String hashOf(String line) {
        return line.length() < HASH_SUFFIX_LENGTH
                ? ""
                : line.substring(line.length() - 2 - START.length(), line.length() - 2);
    }

    /** Parses the output of {@link #line}; empty if it is malformed or does not match its hash. */
    public static Optional<AuditEntry> read(String line) {
        if (line.length() <= HASH_SUFFIX_LENGTH
                || !line.endsWith(end(Sha256.hex(line.substring(0, line.length() - HASH_SUFFIX_LENGTH) + "}")))) {
            return Optional.empty();
        }
        try {
            Json json = Json.parse(line, NotedDeed.MOST_CHARS);
            return Optional.of(new AuditEntry(
                    json.longValue("number"),
                    json.string("previous"),
                    NotedDeed.parseInstant(json.get("entered")),
                    json.string("epoch"),
                    json.string("carriedBy"),
                    NotedDeed.of(json)));
        } catch (FormatException e) {
            return Optional.empty();
        }
    }

    /** Verifies a line's hash, entry number and previous hash, and returns the problem, if any. */
    public static Optional<String> flaw(String line, long number, String previous) {
        Optional<AuditEntry> entry = read(line);
        if (entry.isEmpty()) {
            return Optional.of("entry " + number + " was changed: it is not what its hash says");
        }
        if (entry.get().number() != number) {
            return Optional.of("entry " + entry.get().number() + " stands in the place of entry " + number);
        }
        return entry.get().previous().equals(previous)
                ? Optional.empty()
                : Optional.of(
                        "entry %s does not follow the one before it: one of the two was replaced".formatted(number));
    }
}
