package io.holdfast.transport.join;

import com.google.common.primitives.Bytes;
import io.holdfast.common.InputFiles;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Sha256;
import io.holdfast.transport.pki.Pem;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The token with which a newcomer joins: {@code holdfast1.ROLE.BYTES@HOST:PORT,HOST:PORT}. The bytes, in base64url, are the id of
 * the invitation (16), a secret (16), and the beginning of the SHA-256 of the cluster's root in PEM (16); the addresses are the
 * nodes' join ports.
 *
 * <p>The secret never reaches a server. Two values are derived from it by HMAC: the {@link #proof}, which is sent to the node, and
 * the key of the payload, which the cluster keeps for the newcomer and cannot decrypt. Immutable.
 */
public final class JoinToken {
    public static final int MAX_CHARS = 4096;

    private static final Pattern TOKEN_PATTERN =
            Pattern.compile("holdfast1\\.(agent|node|operator)\\.([A-Za-z0-9_-]{64})@([A-Za-z0-9_.:,\\[\\]-]+)");
    private static final int FIELD_BYTES = 16;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BYTES = 16;

    private final String role;
    private final byte[] bytes;
    private final List<Endpoint> endpoints;

    private JoinToken(String role, byte[] bytes, List<Endpoint> endpoints) {
        this.role = role;
        this.bytes = bytes;
        this.endpoints = List.copyOf(endpoints);
    }

    /** Creates a token for the role {@code agent}, {@code node} or {@code operator}. */
    public static JoinToken create(
            String role, UUID invitation, X509Certificate root, List<Endpoint> endpoints, SecureRandom random) {
        byte[] secret = new byte[FIELD_BYTES];
        random.nextBytes(secret);
        return new JoinToken(
                role,
                ByteBuffer.allocate(3 * FIELD_BYTES)
                        .putLong(invitation.getMostSignificantBits())
                        .putLong(invitation.getLeastSignificantBits())
                        .put(secret)
                        .put(fingerprint(root))
                        .array(),
                endpoints);
    }

    /**
     * Parses the output of {@link #print}.
     *
     * @throws FormatException if it is malformed; the message never includes the secret
     */
    public static JoinToken parse(String text) {
        Matcher parts = TOKEN_PATTERN.matcher(text.length() > MAX_CHARS ? "" : text.strip());
        if (!parts.matches()) {
            throw malformedToken();
        }
        List<Endpoint> endpoints =
                Stream.of(parts.group(3).split(",", -1)).map(Endpoint::parse).toList();
        if (endpoints.stream().anyMatch(endpoint -> endpoint.port().isEmpty())) {
            throw malformedToken();
        }
        return new JoinToken(parts.group(1), Base64.getUrlDecoder().decode(parts.group(2)), endpoints);
    }

    private static FormatException malformedToken() {
        return new FormatException("token", "(hidden)", "holdfast1.ROLE.SECRET@HOST:PORT; copy the whole line again");
    }

    /** Parses a token from the first line of a stream. */
    public static JoinToken read(InputStream in) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int c = in.read(); c >= 0 && c != '\n' && line.size() <= 2 * MAX_CHARS; c = in.read()) {
            line.write(c);
        }
        if (line.size() % 2 == 1) {
            line.write('\n'); // completes the line end in big-endian UTF-16
        }
        return parse(InputFiles.decode(line.toByteArray(), "The token")
                .lines()
                .findFirst()
                .orElse(""));
    }

    /** Returns the token's text, including its secret. */
    public String print() {
        return "holdfast1."
                + role
                + "."
                + Base64.getUrlEncoder().encodeToString(bytes)
                + "@"
                + endpoints.stream().map(Endpoint::toString).collect(Collectors.joining(","));
    }

    /** Returns the role of the joining member. */
    public String role() {
        return role;
    }

    /** The nodes' join endpoints. */
    public List<Endpoint> endpoints() {
        return endpoints;
    }

    /** Returns the id of the invitation in the cluster state, which is not secret. */
    public UUID invitation() {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new UUID(in.getLong(), in.getLong());
    }

    /** Whether the certificate is the root of the inviting cluster. */
    public boolean isRoot(X509Certificate certificate) {
        return Arrays.equals(fingerprint(certificate), 0, FIELD_BYTES, bytes, 2 * FIELD_BYTES, 3 * FIELD_BYTES);
    }

    /** The proof that is sent to the node. The cluster state stores only its {@link #digest}. */
    public String proof() {
        return HexFormat.of().formatHex(derive("proof"));
    }

    /** Seals a payload for the holder of this token: base64 of a nonce and AES-256-GCM. */
    public String seal(Json payload, SecureRandom random) {
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        try {
            byte[] sealed =
                    cipher(Cipher.ENCRYPT_MODE, nonce).doFinal(payload.print().getBytes(StandardCharsets.UTF_8));
            return Base64.getEncoder().encodeToString(Bytes.concat(nonce, sealed));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks AES-GCM", e);
        }
    }

    /** Opens a payload. @throws FormatException when it was changed, or sealed for another token */
    public JsonView open(String payload) {
        try {
            byte[] all = Base64.getDecoder().decode(payload);
            return Json.parse(new String(
                            cipher(Cipher.DECRYPT_MODE, all).doFinal(all, NONCE_BYTES, all.length - NONCE_BYTES),
                            StandardCharsets.UTF_8))
                    .view();
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new FormatException(
                    "parcel",
                    "(hidden)",
                    "what the operator has encrypted for this token; the node has sent something else");
        }
    }

    private Cipher cipher(int mode, byte[] nonce) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                mode,
                new SecretKeySpec(derive("parcel"), "AES"),
                new GCMParameterSpec(8 * TAG_BYTES, nonce, 0, NONCE_BYTES));
        return cipher;
    }

    private byte[] derive(String purpose) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(bytes, "HmacSHA256"));
            return mac.doFinal((purpose + " " + role).getBytes(StandardCharsets.US_ASCII));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks HmacSHA256", e);
        }
    }

    /** SHA-256 of a text in UTF-8, as {@code sha256sum} prints it. */
    public static String digest(String text) {
        return Sha256.hex(text);
    }

    /** Returns the SHA-256 of a file, in hex. */
    public static String digest(Path file) throws IOException {
        try (DigestInputStream in = new DigestInputStream(Files.newInputStream(file), Sha256.newDigest())) {
            in.transferTo(OutputStream.nullOutputStream());
            return HexFormat.of().formatHex(in.getMessageDigest().digest());
        }
    }

    private static byte[] fingerprint(X509Certificate root) {
        return Arrays.copyOf(Sha256.of(Pem.text(List.of(root)).getBytes(StandardCharsets.US_ASCII)), FIELD_BYTES);
    }

    /** Omits the secret. */
    @Override
    public String toString() {
        return "Token[" + role + " " + invitation() + "]";
    }
}
