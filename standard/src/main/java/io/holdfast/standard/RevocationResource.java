package io.holdfast.standard;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code revocation}: certificates that nobody accepts any more. Such a
 * resource is never changed or deleted; what it names is enrolled anew.
 *
 * @param name what and when, unique: {@code node/l1 2026-12-17T19:00:00Z}
 * @param signed the operator's signed line, which says whose certificates and until when they had begun
 * @param who the operator
 * @param reason why, for display; maybe empty
 */
public record RevocationResource(String name, String signed, String who, String reason) {

    /** Checks every field. */
    public RevocationResource {
        ResourceInfo.require("revocation name", name);
        ResourceInfo.require("who revoked", who);
        if (signed.isBlank()
                || signed.length() > RevocationLine.MAX_CHARS
                || reason.length() > 1000) {
            throw new FormatException(
                    "revocation",
                    name,
                    0,
                    "a signed line of at most "
                            + RevocationLine.MAX_CHARS
                            + " and a reason of 1000 characters");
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

    /** What it says. The signature is checked before it is written, and not here. */
    public Optional<RevocationLine> line() {
        return RevocationLine.parse(signed);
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
