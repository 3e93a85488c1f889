package io.holdfast.node.client;

import io.holdfast.node.api.Caller;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Sha256;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A mutating request, signed with an operator's certificate key. Nodes forward the exact bytes and the executing node verifies
 * them, so no node can forge, alter or redirect a request. The signed text is the following, each line ending in a line feed:
 *
 * <pre>
 * holdfast request 1
 * CLUSTER                  UUID
 * METHOD PATH              as in the request line, with the query
 * SHA-256 of the body      lower-case hex
 * TIME                     as in 2026-12-17T19:05:00Z
 * OPERATION                UUID of version 7
 * </pre>
 *
 * The headers carry what the request does not: time, operation, signature (ECDSA with SHA-256, DER, base64)
 * and certificates (DER, base64, the operator's first, divided by commas). Immutable.
 */
public final class SignedRequest implements Caller.Signed {
    public static final String SIGNATURE = "Holdfast-Signature";
    public static final String TIME = "Holdfast-Time";
    public static final String OPERATION = "Holdfast-Operation";
    public static final String CERTIFICATES = "Holdfast-Certificates";

    private static final int MAX_CERTIFICATES = 4;

    private final String method;
    private final String path;
    private final byte[] body;
    private final Instant time;
    private final UUID operation;
    private final byte[] signature;
    private final List<X509Certificate> chain;

    private SignedRequest(
            String method,
            String path,
            byte[] body,
            Instant time,
            UUID operation,
            byte[] signature,
            List<X509Certificate> chain) {
        this.method = method;
        this.path = path;
        this.body = body;
        this.time = time;
        this.operation = operation;
        this.signature = signature;
        this.chain = List.copyOf(chain);
    }

    /**
     * Signs a request.
     *
     * @param identity of an operator
     * @param path with its query, as it will be sent
     * @param operation of version 7; the same for a retry
     */
    public static SignedRequest sign(
            Identity identity, String method, String path, byte[] body, Instant time, UUID operation) {
        try {
            Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(identity.key());
            signature.update(bytesToSign(identity.cluster(), method, path, body, time, operation));
            return new SignedRequest(method, path, body, time, operation, signature.sign(), identity.chain());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("Cannot sign with the key of " + identity.id(), e);
        }
    }

    /**
     * Parses an incoming request without verifying its signature.
     *
     * @param header gives a header's value, or null
     * @return empty when it has no signature
     * @throws FormatException when a header is missing or malformed
     */
    public static Optional<SignedRequest> read(
            String method, String path, byte[] body, Function<String, @Nullable String> header) {
        String signature = header.apply(SIGNATURE);
        if (signature == null) {
            return Optional.empty();
        }
        return Optional.of(new SignedRequest(
                method,
                path,
                body,
                parseTime(requiredHeader(header, TIME)),
                parseOperationId(requiredHeader(header, OPERATION)),
                decodeBase64(SIGNATURE, signature),
                parseCertificates(requiredHeader(header, CERTIFICATES))));
    }

    private static String requiredHeader(Function<String, @Nullable String> header, String name) {
        String value = header.apply(name);
        if (value == null) {
            throw new FormatException("signed request", "", "the header " + name);
        }
        return value;
    }

    private static Instant parseTime(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeException e) {
            throw new FormatException(TIME, text, "a time as in 2026-12-17T19:05:00Z");
        }
    }

    private static UUID parseOperationId(String text) {
        try {
            UUID id = UUID.fromString(text);
            if (id.version() == 7 && id.toString().equals(text)) {
                return id;
            }
        } catch (IllegalArgumentException e) {
            // Reported below.
        }
        throw new FormatException(OPERATION, text, "a UUID of version 7 in lower case");
    }

    private static byte[] decodeBase64(String what, String text) {
        try {
            return Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            throw new FormatException(what, text, "base64");
        }
    }

    private static List<X509Certificate> parseCertificates(String text) {
        List<X509Certificate> chain = new ArrayList<>();
        try {
            CertificateFactory factory = CertificateFactory.getInstance("X.509");
            for (String one : text.split(",", MAX_CERTIFICATES + 1)) {
                chain.add((X509Certificate)
                        factory.generateCertificate(new ByteArrayInputStream(decodeBase64(CERTIFICATES, one))));
            }
        } catch (CertificateException e) {
            throw new FormatException(CERTIFICATES, text, "X.509 certificates in DER");
        }
        if (chain.size() > MAX_CERTIFICATES) {
            throw new FormatException(CERTIFICATES, text, "at most " + MAX_CERTIFICATES + " certificates");
        }
        return chain;
    }

    private static byte[] bytesToSign(
            UUID cluster, String method, String path, byte[] body, Instant time, UUID operation) {
        return String.join(
                        "\n",
                        "holdfast request 1",
                        cluster.toString(),
                        method + " " + path,
                        Sha256.hex(body),
                        time.toString(),
                        operation.toString(),
                        "")
                .getBytes(StandardCharsets.UTF_8);
    }

    /** Whether the key of the first certificate has signed this request for a cluster. */
    public boolean isSignedFor(UUID cluster) {
        try {
            Signature check = Signature.getInstance("SHA256withECDSA");
            check.initVerify(chain.getFirst().getPublicKey());
            check.update(bytesToSign(cluster, method, path, body, time, operation));
            return check.verify(signature);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /** Returns the text that the signature must cover to be valid for this cluster. */
    public String text(UUID cluster) {
        return new String(bytesToSign(cluster, method, path, body, time, operation), StandardCharsets.UTF_8);
    }

    /** Returns the method, path and body hash, which stay the same when a request is retried. */
    public String content() {
        return method + " " + path + " " + Sha256.hex(body);
    }

    /** Returns the HTTP headers for the time, operation id, signature and certificates. */
    public Map<String, String> headers() {
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put(TIME, time.toString());
        headers.put(OPERATION, operation.toString());
        headers.put(SIGNATURE, Base64.getEncoder().encodeToString(signature));
        List<String> certificates = new ArrayList<>();
        for (X509Certificate certificate : chain) {
            try {
                certificates.add(Base64.getEncoder().encodeToString(certificate.getEncoded()));
            } catch (CertificateEncodingException e) {
                throw new IllegalStateException("a certificate that was read has no bytes", e);
            }
        }
        headers.put(CERTIFICATES, String.join(",", certificates));
        return headers;
    }

    @Override
    public UUID operation() {
        return operation;
    }

    public String method() {
        return method;
    }

    /** Returns the path, including the query string. */
    public String path() {
        return path;
    }

    /** Returns the internal array, which callers must not modify. */
    public byte[] body() {
        return body;
    }

    public Instant time() {
        return time;
    }

    /** Returns the certificate chain, starting with the operator's certificate. */
    public List<X509Certificate> chain() {
        return chain;
    }

    @Override
    public String toString() {
        return method + " " + path + ", operation " + operation;
    }
}
