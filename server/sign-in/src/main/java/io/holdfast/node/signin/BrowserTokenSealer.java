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
record BrowserTokenSealer(SealingKey key, InstantSource clock, SecureRandom random) {
    /** The decrypted content of a token. */
    record Note(Instant expiry, List<String> fields) {
        String field(int index) {
            return fields.get(index);
        }
    }

    String seal(String purpose, Duration ttl, String... fields) {
        Json note = Json.object()
                .put("until", clock.instant().plus(ttl).getEpochSecond())
                .put("words", Json.strings(List.of(fields)))
                .build();
        return key.seal(purpose, note.print(), random);
    }

    /** Decrypts a token; empty if it has expired, or no node sealed it for this purpose. */
    Optional<Note> unseal(String purpose, String text) {
        return key.open(purpose, text)
                .map(open -> Json.parse(open).view())
                .map(note -> new Note(
                        Instant.ofEpochSecond(note.longValue("until")),
                        note.list("words").stream().map(JsonView::string).toList()))
                .filter(note -> clock.instant().isBefore(note.expiry()));
    }

    String newNonce() {
        return SealingKey.random(random).print();
    }
}
