package io.holdfast.standard;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code revocation}: certificates that nobody accepts any more. Such a
 * resource is never changed or deleted; what it names is enrolled anew.
 *
 * @param name what and when, unique: {@code node/l1 2026-12-17T19:00:00Z}
 * @param signed the operator's signed line, which says whose certificates and until when they had begun
 * @param who the operator
 * @param reason why, for people; maybe empty
 */
public record RevocationResource(String name, String signed, String who, String reason) {
    private static final int MAX_CHARS = 20_000;

    /** Checks every field. */
    public RevocationResource {
        ResourceInfo.require("revocation name", name);
        ResourceInfo.require("who revoked", who);
        if (signed.isBlank() || signed.length() > MAX_CHARS || reason.length() > 1000) {
            throw new FormatException(
                    "revocation",
                    name,
                    0,
                    "a signed line of at most " + MAX_CHARS + " and a reason of 1000 characters");
        }
    }

    /** Reads a resource. @throws FormatException naming the resource and the key */
    public static RevocationResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.REVOCATION);
        return new RevocationResource(
                resource.name(),
                info.text("signed"),
                info.text("who"),
                info.optional("reason").orElse(""));
    }

    /** Whose certificates, as {@code agent/ID}: the fourth word of the signed line. */
    public List<String> subjects() {
        return List.of(word(3).split(",", -1));
    }

    /** Until when they had begun, in whole seconds: its third word. The line is checked before it is written, and not here. */
    public Instant until() {
        try {
            return Instant.parse(word(2));
        } catch (DateTimeException e) {
            return Instant.EPOCH;
        }
    }

    private String word(int number) {
        String[] words = signed.split(" ", number + 2);
        return words.length > number ? words[number] : "";
    }

    /** The resource of this view. */
    public Resource toResource(UUID id) {
        return ResourceInfo.resource(
                id,
                Resource.Type.REVOCATION,
                name,
                Map.of("signed", signed, "who", who, "reason", reason));
    }
}
