package io.holdfast.agent.orders;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.proto.v1.DownloadOrder;
import io.holdfast.agent.proto.v1.SignedStatement;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Sha256;
import io.holdfast.transport.auth.SignedBytes;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RpcErrors;
import java.security.GeneralSecurityException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import java.util.UUID;

/**
 * A verified request to download a file or folder. An agent sends plaintext to a node only with two signatures that no node can
 * forge: an administrator's consent to downloads from this client, and the user's request.
 *
 * @param path relative to the backup's root
 */
public record DownloadPermit(UUID piece, String path) {
    /** The optional field of a client resource that holds the consent. */
    public static final String CONSENT_KEY = "downloads";

    private static final String SIGNATURE_PURPOSE = "holdfast downloads 1";

    /** Twice the permitted clock skew. */
    private static final Duration REQUEST_TTL = Duration.ofMinutes(10);

    /** Signs a consent to downloads from a client, encoded for {@link #CONSENT_KEY}. */
    public static String signConsent(UUID client, TlsMaterial administrator) {
        SignedBytes signed =
                SignedBytes.sign(SIGNATURE_PURPOSE, ByteString.copyFromUtf8(client.toString()), administrator);
        return Base64.getEncoder()
                .encodeToString(SignedStatement.newBuilder()
                        .setSignature(signed.signature())
                        .addAllChain(signed.chain())
                        .build()
                        .toByteArray());
    }

    /** A client's consent, not verified; empty when downloads are off. */
    public static Optional<SignedStatement> consentOf(Resource client) {
        String field = client.optional().getOrDefault(CONSENT_KEY, "");
        try {
            return field.isEmpty()
                    ? Optional.empty()
                    : Optional.of(SignedStatement.parseFrom(Base64.getDecoder().decode(field)));
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Checks both signatures of a download order. @throws RuntimeException that tells the caller why it is refused */
    public static DownloadPermit verify(DownloadOrder order, TlsMaterial agent) {
        try {
            toSignedBytes(order.getConsent())
                    .requireAdministrator(
                            SIGNATURE_PURPOSE,
                            ByteString.copyFromUtf8(agent.identity().id()),
                            agent);
        } catch (GeneralSecurityException e) {
            throw RpcErrors.refused(
                    "The consent to downloads is not valid: " + e.getMessage(),
                    "Let an administrator give it again: holdfast downloads on CLIENT");
        }
        try {
            ByteString text = order.getPermit().getBody();
            toSignedBytes(order.getPermit()).requireRestorer(text, agent);
            String head = String.join(
                    "\n",
                    "holdfast request 1",
                    agent.identity().cluster().toString(),
                    "POST /api/v1/downloads",
                    Sha256.hex(order.getRequest().toByteArray()),
                    "");
            if (!text.toStringUtf8().startsWith(head)) {
                throw new GeneralSecurityException("another request was signed");
            }
            String rest = text.toStringUtf8().substring(head.length());
            Instant time = Instant.parse(rest.lines().findFirst().orElse(""));
            if (Duration.between(time, agent.clock().instant()).abs().compareTo(REQUEST_TTL) > 0) {
                throw new GeneralSecurityException("it was signed at %s, and the client's clock says %s"
                        .formatted(time, agent.clock().instant()));
            }
            JsonView request = new JsonView(Json.parse(order.getRequest().toStringUtf8()), "");
            return new DownloadPermit(
                    request.get("piece").uuid(), request.get("path").string());
        } catch (GeneralSecurityException | DateTimeException | FormatException e) {
            throw RpcErrors.refused(
                    "The permit for this download is not valid: " + e.getMessage(), "Start the download again");
        }
    }

    private static SignedBytes toSignedBytes(SignedStatement statement) {
        return new SignedBytes(statement.getSignature(), statement.getChainList());
    }
}
