package io.holdfast.agent.database;

import java.util.Optional;

/**
 * A WAL record at which a replay can stop, in one history of a server.
 *
 * @param end the position after the record and its padding
 * @param fingerprint of the WAL up to the record's last byte
 */
record PgWalPosition(long start, long end, PgWalFingerprint fingerprint) {
    static Optional<PgWalPosition> parse(String text) {
        if (!text.matches("(\\d{1,18},){2}.+")) {
            return Optional.empty();
        }
        String[] fields = text.split(",", 3);
        return PgWalFingerprint.parse(fields[2])
                .map(fingerprint ->
                        new PgWalPosition(Long.parseLong(fields[0]), Long.parseLong(fields[1]), fingerprint));
    }

    String text() {
        return start + "," + end + "," + fingerprint.text();
    }
}
