package io.holdfast.node.init;

import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Resource;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.Signature;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A single-use invitation to join: the typed view of a resource of type {@code invitation}. Reading it grants no access.
 *
 * @param name {@code client/db1/local}, {@code node/d1}, {@code operator/ada}; a new one replaces that of its name
 * @param subject what revocations will call the newcomer
 * @param verifier the digest of its token's proof
 * @param since a revocation of the newcomer, or of who invites, from then on ends it
 * @param until when it ends by itself
 * @param by the operator who invites
 * @param more the fields that not each has; their keys are the constants of this class
 */
public record Invitation(
        String name,
        String subject,
        String verifier,
        Instant since,
        Instant until,
        String by,
        Map<String, String> more) {
    /** What the operator has sealed under the token. */
    public static final String PARCEL = "parcel";

    /** Of an agent: the shell script that fetches its program. */
    public static final String SCRIPT = "script";

    /** Of an agent: its site. */
    public static final String SITE = "site";

    /** Of a node: it has never run. */
    public static final String FIRST = "first";

    /** Who has taken it: {@code JoinRequest.claim()}. */
    public static final String CLAIM = "claim";

    private static final String VOUCHER = "voucher";
    private static final String SIGNATURE = "SHA256withECDSA";

    /** Copies the map. */
    public Invitation {
        more = Map.copyOf(more);
    }

    /** Where a node lets newcomers in: two ports above its REST API. */
    public static Endpoint door(Endpoint rest) {
        return Endpoint.of(rest.host(), rest.requirePort() + 2);
    }

    /** The packed agent of this installation; a checkout has none. */
    public static Optional<Path> agentArchive() {
        return Optional.ofNullable(System.getProperty("holdfast.home"))
                .map(home -> Path.of(home, "share/holdfast-agent-linux-x64.tar.gz"))
                .filter(Files::isRegularFile);
    }

    /** Reads a resource. @throws FormatException naming the field */
    public static Invitation of(Resource resource) {
        JsonView info = Json.strings(resource.info()).view();
        Map<String, String> more = new HashMap<>(resource.info());
        more.keySet().retainAll(Set.of(PARCEL, SCRIPT, SITE, FIRST, CLAIM, VOUCHER));
        return new Invitation(
                resource.name(),
                info.string("subject"),
                info.string("verifier"),
                time(info.get("since")),
                time(info.get("until")),
                info.string("by"),
                more);
    }

    private static Instant time(JsonView field) {
        try {
            return Instant.parse(field.string());
        } catch (DateTimeException e) {
            throw field.refuse("a time");
        }
    }

    /** The resource of this view. */
    public Resource toResource(UUID id) {
        Map<String, String> info = new HashMap<>(more);
        info.putAll(
                Map.of(
                        "subject",
                        subject,
                        "verifier",
                        verifier,
                        "since",
                        since.toString(),
                        "until",
                        until.toString(),
                        "by",
                        by));
        return new Resource(
                id, "", "", name, Resource.Type.INVITATION, info, Optional.empty(), Map.of());
    }

    /** A resource as listed, without the payload. Only the join server returns that; else an old token and any operator could open it. */
    public static ResourceView shown(Resource resource, long version) {
        ResourceView view = UserAccount.withoutSecrets(ResourceView.of(resource, version));
        return resource.type() == Resource.Type.INVITATION
                ? view.without(PARCEL).without(SCRIPT)
                : view;
    }

    /** One of {@link #more}; empty text when it is not there. */
    public String field(String key) {
        return more.getOrDefault(key, "");
    }

    /** The same with one of {@link #more} set. */
    public Invitation with(String key, String value) {
        Map<String, String> next = new HashMap<>(more);
        next.put(key, value);
        return new Invitation(name, subject, verifier, since, until, by, next);
    }

    /** Whether its token has been used. */
    public boolean isTaken() {
        return more.containsKey(CLAIM);
    }

    /** Whether that is the proof of its token. */
    public boolean isProvedBy(String proof) {
        return MessageDigest.isEqual(
                JoinToken.digest(proof).getBytes(StandardCharsets.UTF_8),
                verifier.getBytes(StandardCharsets.UTF_8));
    }

    /** Why nobody can use it any more; empty while it is good. */
    public Optional<String> ended(Instant now, RevocationLookup revocations) {
        if (now.isAfter(until)) {
            return Optional.of("expired at " + until);
        }
        return Stream.of(subject, PeerIdentity.OPERATOR + "/" + by)
                .filter(who -> revocations.until(who).filter(at -> !since.isAfter(at)).isPresent())
                .findFirst()
                .map(who -> "ended when " + who + " was revoked");
    }

    /** The same, signed by the issuer of members: whoever invites had the passphrase. */
    public Invitation vouchedBy(CertificateAuthority members) {
        try {
            Signature signature = Signature.getInstance(SIGNATURE);
            signature.initSign(members.credentials().key());
            signature.update(vouched());
            return with(VOUCHER, Base64.getEncoder().encodeToString(signature.sign()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("The issuer of members cannot sign", e);
        }
    }

    /** Whether the issuer of members with this key has signed it. */
    public boolean isVouchedBy(PublicKey members) {
        try {
            Signature signature = Signature.getInstance(SIGNATURE);
            signature.initVerify(members);
            signature.update(vouched());
            return signature.verify(Base64.getDecoder().decode(field(VOUCHER)));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            return false;
        }
    }

    private byte[] vouched() {
        return String.join(
                        "\n",
                        "holdfast-invitation-1",
                        subject,
                        verifier,
                        since.toString(),
                        until.toString(),
                        by,
                        field(PARCEL))
                .getBytes(StandardCharsets.UTF_8);
    }
}
