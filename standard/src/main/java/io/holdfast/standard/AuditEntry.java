package io.holdfast.standard;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;

/**
 * One link of the audit log's chain. In the cluster state, on disk and in an export it is the same line of JSON, whose last field,
 * {@code hash}, is the SHA-256 of the line without that field. Each line names the hash of the one before, so the newest hash
 * proves them all.
 *
 * @param number its place, from 1
 * @param previous hash of the entry before; {@link #START} for the first
 * @param entered when it entered the cluster state, by the leader's clock
 * @param epoch in which it entered
 * @param carriedBy the node that brought it from a chain which a failover left behind; else empty
 * @param noted what it says
 */
public record AuditEntry(
        long number,
        String previous,
        Instant entered,
        String epoch,
        String carriedBy,
        NotedDeed noted) {
    /** Stands for the hash before the first entry. */
    public static final String START = "0".repeat(64);

    /** The log is kept, proved and sent in parts of so many entries. Parts count from 0. */
    public static final int PART = 500;

    private static final int END_CHARS = end(START).length();

    /** The part that has the entry of this number. */
    public static long partOf(long number) {
        return Math.floorDiv(number - 1, PART);
    }

    /** With its hash. */
    public String line() {
        String body =
                noted.fields()
                        .put("number", number)
                        .put("previous", previous)
                        .put("entered", entered.toString())
                        .put("epoch", epoch)
                        .put("carriedBy", carriedBy)
                        .build()
                        .print();
        return body.substring(0, body.length() - 1) + end(sha256(body));
    }

    /** How a line with this hash ends. */
    public static String end(String hash) {
        return ",\"hash\":\"" + hash + "\"}";
    }

    /** The hash that a line claims to have; empty when it is too short for one. */
    public static String hashOf(String line) {
        return line.length() < END_CHARS
                ? ""
                : line.substring(line.length() - 2 - START.length(), line.length() - 2);
    }

    /** Reads {@link #line}; empty when it is none, or not what its own hash says. */
    public static Optional<AuditEntry> read(String line) {
        if (line.length() <= END_CHARS
                || !line.endsWith(
                        end(sha256(line.substring(0, line.length() - END_CHARS) + "}")))) {
            return Optional.empty();
        }
        try {
            Json json = Json.parse(line, NotedDeed.MOST_CHARS);
            return Optional.of(
                    new AuditEntry(
                            json.longValue("number"),
                            json.string("previous"),
                            NotedDeed.instant(json.get("entered")),
                            json.string("epoch"),
                            json.string("carriedBy"),
                            NotedDeed.of(json)));
        } catch (FormatException e) {
            return Optional.empty();
        }
    }

    /** Why a line is not the entry of this number after this hash; empty when it is. */
    public static Optional<String> flaw(String line, long number, String previous) {
        Optional<AuditEntry> entry = read(line);
        if (entry.isEmpty()) {
            return Optional.of("entry " + number + " was changed: it is not what its hash says");
        }
        if (entry.get().number() != number) {
            return Optional.of(
                    "entry " + entry.get().number() + " stands in the place of entry " + number);
        }
        return entry.get().previous().equals(previous)
                ? Optional.empty()
                : Optional.of(
                        "entry "
                                + number
                                + " does not follow the one before it: one of the two was replaced");
    }

    private static String sha256(String text) {
        try {
            return HexFormat.of()
                    .formatHex(
                            MessageDigest.getInstance("SHA-256")
                                    .digest(text.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JDK has no SHA-256", e);
        }
    }
}
