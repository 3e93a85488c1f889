package io.holdfast.standard;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A parsed revocation line: {@code holdfast-revocation-1 CLUSTER UNTIL SUBJECT,SUBJECT SIGNATURE CERTIFICATE...}. Nothing is verified here.
 *
 * @param said the first four words, which are signed
 * @param proof the signature, and then the certificates; in base64
 */
public record RevocationLine(String said, String cluster, Instant until, List<String> subjects, List<String> proof) {
    /** The format marker that starts every revocation line. */
    public static final String MAGIC = "holdfast-revocation-1";

    static final int MAX_CHARS = 20_000;

    public static Optional<RevocationLine> parse(String text) {
        List<String> words = text.length() > MAX_CHARS ? List.of() : List.of(text.split(" ", -1));
        if (words.size() < 5 || !words.getFirst().equals(MAGIC)) {
            return Optional.empty();
        }
        try {
            return Optional.of(new RevocationLine(
                    String.join(" ", words.subList(0, 4)),
                    words.get(1),
                    Instant.parse(words.get(2)),
                    List.of(words.get(3).split(",", -1)),
                    words.subList(4, words.size())));
        } catch (DateTimeException e) {
            return Optional.empty();
        }
    }
}
