package io.holdfast.node.signin;

import io.holdfast.node.init.SealingKey;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/** Encrypts short, expiring tokens that a browser sends back, with a key that only the nodes have. Thread-safe. */
record BrowserTokenSealer(SealingKey nodes, InstantSource clock, SecureRandom random) {
    /** The decrypted content of a token. */
    record Note(Instant until, List<String> words) {
        String word(int index) {
            return words.get(index);
        }
    }

    String write(String purpose, Duration life, String... words) {
        Json note =
                Json.object()
                        .put("until", clock.instant().plus(life).getEpochSecond())
                        .put("words", Json.strings(List.of(words)))
                        .build();
        return nodes.close(purpose, note.print(), random);
    }

    /** Decrypts a token; empty if it has expired, or no node sealed it for this purpose. */
    Optional<Note> read(String purpose, String text) {
        return nodes.open(purpose, text)
                .map(open -> Json.parse(open).view())
                .map(note ->
                        new Note(
                                Instant.ofEpochSecond(note.longValue("until")),
                                note.list("words").stream().map(JsonView::string).toList()))
                .filter(note -> clock.instant().isBefore(note.until()));
    }

    String fresh() {
        return SealingKey.random(random).print();
    }
}
