package io.holdfast.transport.tls;

import io.holdfast.standard.FormatException;
import io.holdfast.standard.Permission;
import io.holdfast.standard.RevocationLine;
import io.holdfast.transport.pki.CertificateChainParser;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * A certificate revocation signed by an operator, so the nodes and files that relay it cannot forge one. Its text form is one line:
 *
 * <pre>
 * holdfast-revocation-1 CLUSTER UNTIL SUBJECT,SUBJECT SIGNATURE CERTIFICATE CERTIFICATE
 * </pre>
 *
 * <p>The signature (SHA256withECDSA, base64) is over the first four words and the blanks between them;
 * the certificates (DER, base64) are the operator's and its issuer's.
 *
 * @param subjects the revoked subjects, sorted: {@code agent/ID}, {@code node/l1}, {@code issuer/l1}
 * @param until revokes certificates whose validity starts at or before this time; whole seconds
 * @param text the line
 */
public record Revocation(List<String> subjects, Instant until, String text) {

    private static final Pattern SUBJECT_PATTERN =
            Pattern.compile("(node|storage|agent|operator|portal|rehearsal|issuer)/[A-Za-z0-9._@-]{1,100}");

    public Revocation {
        subjects = List.copyOf(subjects);
    }

    /** Signs a revocation of the subjects' certificates, effective now. */
    public static Revocation sign(TlsMaterial operator, Collection<String> subjects, InstantSource clock) {
        Instant until = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        List<String> sorted = List.copyOf(new TreeSet<>(subjects));
        String signedText = String.join(
                " ",
                RevocationLine.MAGIC,
                operator.identity().cluster().toString(),
                until.toString(),
                String.join(",", sorted));
        try {
            Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(operator.key());
            signature.update(signedText.getBytes(StandardCharsets.US_ASCII));
            List<String> words = new ArrayList<>(List.of(signedText, base64(signature.sign())));
            for (X509Certificate certificate : operator.chain()) {
                words.add(base64(certificate.getEncoded()));
            }
            return new Revocation(sorted, until, String.join(" ", words));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("Cannot sign as " + operator.identity(), e);
        }
    }

    /**
     * Parses and verifies a revocation.
     *
     * @throws CertificateException unless an authorized operator of the cluster signed it
     * @throws FormatException if it is malformed
     */
    static Revocation verify(String text, PeerVerifier verifier, Instant now) throws CertificateException {
        RevocationLine line = RevocationLine.parse(text)
                .filter(parsed -> parsed.proof().size() > 1)
                .orElseThrow(() ->
                        formatError(text, RevocationLine.MAGIC + " CLUSTER UNTIL SUBJECTS SIGNATURE CERTIFICATES"));
        List<String> subjects = line.subjects();
        if (!subjects.stream().allMatch(s -> SUBJECT_PATTERN.matcher(s).matches())) {
            throw formatError(String.join(",", subjects), "subjects such as node/l1");
        }
        try {
            List<X509Certificate> signer = new ArrayList<>();
            for (String word : line.proof().subList(1, line.proof().size())) {
                signer.add(CertificateChainParser.parse(Base64.getDecoder().decode(word)));
            }
            PeerVerifier.Verified verified = verifier.verify(signer, now);
            PeerIdentity who = verified.identity();
            Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initVerify(signer.get(0));
            signature.update(line.said().getBytes(StandardCharsets.US_ASCII));
            if (!who.role().equals(PeerIdentity.OPERATOR_ROLE)
                    || !line.cluster().equals(who.cluster().toString())
                    || !signature.verify(Base64.getDecoder().decode(line.proof().getFirst()))) {
                throw new CertificateException(
                        "Refused the revocation of %s: no operator of this cluster has signed it".formatted(subjects));
            }
            boolean ofServers = !subjects.stream().allMatch(s -> s.matches("(agent|operator)/.*"));
            if (!verified.rights().may(ofServers ? Permission.ADMINISTER : Permission.REVOKE)) {
                throw new CertificateException("Refused the revocation of %s: %s (%s) may not revoke them"
                        .formatted(subjects, who.id(), verified.rights().title()));
            }
            return new Revocation(subjects, line.until(), text);
        } catch (CertificateException e) {
            throw e;
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw formatError(text, "a signed revocation (" + e.getMessage() + ")");
        }
    }

    private static FormatException formatError(String text, String expected) {
        return new FormatException("revocation", text.length() > 100 ? text.substring(0, 100) : text, expected);
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }
}
