package io.holdfast.agent.packages;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.proto.v1.SignedStatement;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.transport.auth.SignedBytes;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.CertificateChainParser;
import io.holdfast.transport.tls.CertifiedRights;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Collection;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * An {@link AdminStatement} with an operator's signature. Untrusted until {@link #verify} has accepted it.
 *
 * @param wire the form in which it is sent and stored
 */
public record SignedAdminStatement(AdminStatement statement, SignedStatement wire) {

    public static final int MAX_PER_REQUEST = 32;

    private static final String SIGNATURE_PURPOSE = "holdfast statement 1";
    private static final String SIGNED_KEY = "signed";
    private static final int MAX_BYTES = AdminStatement.MAX_HOOK_BYTES + (9 << 10);

    /** Rejects future-dated statements, which would override every statement issued until that date. */
    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(10);

    /**
     * Signs a statement.
     *
     * @throws FormatException if it could not be parsed back, for example because it is too large
     */
    public static SignedAdminStatement sign(AdminStatement statement, TlsMaterial operator) {
        ByteString body = ByteString.copyFromUtf8(statement.json().print());
        SignedBytes signed = SignedBytes.sign(SIGNATURE_PURPOSE, body, operator);
        return of(SignedStatement.newBuilder()
                .setBody(body)
                .setSignature(signed.signature())
                .addAllChain(signed.chain())
                .build());
    }

    /**
     * Parses the wire form.
     *
     * @throws FormatException if it is malformed
     */
    public static SignedAdminStatement of(SignedStatement wire) {
        if (wire.getSerializedSize() > MAX_BYTES) {
            throw new FormatException("statement", "", "at most " + MAX_BYTES + " bytes");
        }
        return new SignedAdminStatement(AdminStatement.parse(wire.getBody().toStringUtf8()), wire);
    }

    /**
     * Parses the output of {@link #toBase64}.
     *
     * @throws FormatException if it is malformed
     */
    public static SignedAdminStatement parse(String base64) {
        SignedStatement wire;
        try {
            wire = SignedStatement.parseFrom(Base64.getDecoder().decode(base64));
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw new FormatException("statement", "", "base64 of a SignedStatement");
        }
        return of(wire);
    }

    /**
     * Extracts the statement from a resource.
     *
     * @throws FormatException if the resource's other fields do not match the signed content
     */
    public static SignedAdminStatement of(Resource resource) {
        SignedAdminStatement signed = parse(resource.optional().getOrDefault(SIGNED_KEY, ""));
        if (!signed.toResource().equals(resource)) {
            throw new FormatException(resource.type().word(), resource.name(), "the fields of its statement");
        }
        return signed;
    }

    public String toBase64() {
        return Base64.getEncoder().encodeToString(wire.toByteArray());
    }

    /** Returns the resource for the cluster state. Its info fields are shown in the audit log and to approvers. */
    public Resource toResource() {
        return new Resource(
                UUID.nameUUIDFromBytes(statement.subject().getBytes(UTF_8)),
                "",
                "",
                statement.name(),
                statement.type(),
                Map.of(
                        "says", statement.summary(),
                        "since", Instant.ofEpochMilli(statement.millis()).toString()),
                Optional.empty(),
                Map.of(SIGNED_KEY, toBase64()));
    }

    /**
     * Verifies the statement and returns its signer.
     *
     * @throws GeneralSecurityException unless an administrator of this cluster with a valid, unrevoked certificate signed it
     */
    public PeerIdentity verify(TlsMaterial verifier) throws GeneralSecurityException {
        SignedBytes signed = new SignedBytes(wire.getSignature(), wire.getChainList());
        PeerIdentity signer = signed.verify(SIGNATURE_PURPOSE, wire.getBody(), verifier);
        if (!signer.role().equals(PeerIdentity.OPERATOR_ROLE)
                || !CertifiedRights.of(
                                CertificateChainParser.read(signed.chain()).getFirst())
                        .may(Permission.ADMINISTER)) {
            throw new CertificateException(signer.subject() + " has signed it, who is not an administrator");
        }
        Instant issuedAt = Instant.ofEpochMilli(statement.millis());
        if (issuedAt.isAfter(verifier.clock().instant().plus(MAX_CLOCK_SKEW))) {
            throw new CertificateException("it is dated " + issuedAt + "; compare the clocks");
        }
        return signer;
    }

    /** Returns an order-independent digest for comparing sets of statements; an empty string for no statements. */
    public static String digest(Collection<SignedAdminStatement> statements) {
        return statements.isEmpty()
                ? ""
                : JoinToken.digest(statements.stream()
                        .map(one ->
                                HexFormat.of().formatHex(one.wire.getSignature().toByteArray()))
                        .sorted()
                        .collect(Collectors.joining(" ")));
    }

    /** Marks the subject in an agent's refusal of a statement. Agents of all releases send this format. */
    public static String subjectTag(String subject) {
        return " " + subject + ":";
    }
}
