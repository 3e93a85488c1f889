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
 * @param name such as {@code client/db1/local} or {@code node/d1}; a new invitation replaces one of the same name
 * @param subject the new member's name in revocations
 * @param verifier the digest of the token's proof
 * @param since revoking the invitee or the inviter at or after this time cancels the invitation
 * @param until the expiry time
 * @param invitedBy the inviting operator
 * @param extraFields optional fields, keyed by the constants of this class
 */
public record Invitation(
        String name,
        String subject,
        String verifier,
        Instant since,
        Instant until,
        String invitedBy,
        Map<String, String> extraFields) {
    /** The field with the payload that the operator encrypted with the join token. */
    public static final String PAYLOAD_KEY = "parcel";

    /** For agents: the field with the shell script that downloads the agent. */
    public static final String SCRIPT_KEY = "script";

    /** For agents: the field with the agent's site. */
    public static final String SITE_KEY = "site";

    /** For nodes: the field that marks a node that has never run. */
    public static final String FIRST_START_KEY = "first";

    /** The field that identifies who used the invitation: {@code JoinRequest.claimantId()}. */
    public static final String CLAIM_KEY = "claim";

    private static final String CA_SIGNATURE_KEY = "voucher";
    private static final String SIGNATURE_ALGORITHM = "SHA256withECDSA";

    public Invitation {
        extraFields = Map.copyOf(extraFields);
    }

    /** Returns the endpoint of a node's join server: the REST port plus 2. */
    public static Endpoint joinEndpoint(Endpoint rest) {
        return Endpoint.of(rest.host(), rest.requirePort() + 2);
    }

    /** Returns this installation's agent tarball; empty when running from a source checkout. */
    public static Optional<Path> agentArchive() {
        return Optional.ofNullable(System.getProperty("holdfast.home"))
                .map(home -> Path.of(home, "share/holdfast-agent-linux-x64.tar.gz"))
                .filter(Files::isRegularFile);
    }

    public static Invitation of(Resource resource) {
        JsonView info = Json.strings(resource.info()).view();
        Map<String, String> extraFields = new HashMap<>(resource.info());
        extraFields
                .keySet()
                .retainAll(Set.of(PAYLOAD_KEY, SCRIPT_KEY, SITE_KEY, FIRST_START_KEY, CLAIM_KEY, CA_SIGNATURE_KEY));
        return new Invitation(
                resource.name(),
                info.string("subject"),
                info.string("verifier"),
                parseTime(info.get("since")),
                parseTime(info.get("until")),
                info.string("by"),
                extraFields);
    }

    private static Instant parseTime(JsonView field) {
        try {
            return Instant.parse(field.string());
        } catch (DateTimeException e) {
            throw field.refuse("a time");
        }
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new HashMap<>(extraFields);
        info.putAll(Map.of(
                "subject",
                subject,
                "verifier",
                verifier,
                "since",
                since.toString(),
                "until",
                until.toString(),
                "by",
                invitedBy));
        return new Resource(id, "", "", name, Resource.Type.INVITATION, info, Optional.empty(), Map.of());
    }

    /**
     * Returns a view without account secrets or invitation payload. Only the join server returns the payload; otherwise any
     * operator with an old token could decrypt it.
     */
    public static ResourceView redactedView(Resource resource, long version) {
        ResourceView view = UserAccount.withoutSecrets(ResourceView.of(resource, version));
        return resource.type() == Resource.Type.INVITATION
                ? view.without(PAYLOAD_KEY).without(SCRIPT_KEY)
                : view;
    }

    /** Returns one of the {@link #extraFields}, or an empty string if it is absent. */
    public String field(String key) {
        return extraFields.getOrDefault(key, "");
    }

    public Invitation withField(String key, String value) {
        Map<String, String> next = new HashMap<>(extraFields);
        next.put(key, value);
        return new Invitation(name, subject, verifier, since, until, invitedBy, next);
    }

    public boolean isClaimed() {
        return extraFields.containsKey(CLAIM_KEY);
    }

    /** Checks a join token's proof in constant time. */
    public boolean matchesProof(String proof) {
        return MessageDigest.isEqual(
                JoinToken.digest(proof).getBytes(StandardCharsets.UTF_8), verifier.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns why the invitation has expired or was revoked; empty while it is valid. */
    public Optional<String> invalidReason(Instant now, RevocationLookup revocations) {
        if (now.isAfter(until)) {
            return Optional.of("expired at " + until);
        }
        return Stream.of(subject, PeerIdentity.OPERATOR_ROLE + "/" + invitedBy)
                .filter(who -> revocations
                        .revokedUntil(who)
                        .filter(at -> !since.isAfter(at))
                        .isPresent())
                .findFirst()
                .map(who -> "ended when " + who + " was revoked");
    }

    /** Returns a copy signed by the member CA, which proves that the inviter knew the passphrase. */
    public Invitation signedBy(CertificateAuthority memberCa) {
        try {
            Signature signature = Signature.getInstance(SIGNATURE_ALGORITHM);
            signature.initSign(memberCa.credentials().key());
            signature.update(signedBytes());
            return withField(CA_SIGNATURE_KEY, Base64.getEncoder().encodeToString(signature.sign()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("The issuer of members cannot sign", e);
        }
    }

    public boolean isSignedBy(PublicKey memberCa) {
        try {
            Signature signature = Signature.getInstance(SIGNATURE_ALGORITHM);
            signature.initVerify(memberCa);
            signature.update(signedBytes());
            return signature.verify(Base64.getDecoder().decode(field(CA_SIGNATURE_KEY)));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            return false;
        }
    }

    private byte[] signedBytes() {
        return String.join(
                        "\n",
                        "holdfast-invitation-1",
                        subject,
                        verifier,
                        since.toString(),
                        until.toString(),
                        invitedBy,
                        field(PAYLOAD_KEY))
                .getBytes(StandardCharsets.UTF_8);
    }
}
