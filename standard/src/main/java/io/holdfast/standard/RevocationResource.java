package io.holdfast.standard;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code revocation}: revoked certificates. Such a
 * resource is never changed or deleted; its subjects must be enrolled again.
 *
 * @param name what and when, unique: {@code node/l1 2026-12-17T19:00:00Z}
 * @param signed the operator's signed line, which names the subjects and the latest start of validity that is revoked
 * @param who the operator
 * @param reason why, for display; maybe empty
 */
public record RevocationResource(String name, String signed, String who, String reason) {

    public RevocationResource {
        ResourceInfo.requireText("revocation name", name);
        ResourceInfo.requireText("who revoked", who);
        if (signed.isBlank() || signed.length() > RevocationLine.MAX_CHARS || reason.length() > 1000) {
            throw new FormatException(
                    "revocation",
                    name,
                    "a signed line of at most %s and a reason of 1000 characters".formatted(RevocationLine.MAX_CHARS));
        }
    }

    public static RevocationResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.REVOCATION);
        return new RevocationResource(
                resource.name(),
                info.required("signed"),
                info.required("who"),
                info.optional("reason").orElse(""));
    }

    /** Parses the signed line without verifying it. The signature was checked before the resource was stored. */
    public Optional<RevocationLine> line() {
        return RevocationLine.parse(signed);
    }

    public Resource toResource(UUID id) {
        return ResourceInfo.newResource(
                id, Resource.Type.REVOCATION, name, Map.of("signed", signed, "who", who, "reason", reason));
    }
}
