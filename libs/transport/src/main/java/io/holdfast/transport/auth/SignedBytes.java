package io.holdfast.transport.auth;

import com.google.protobuf.ByteString;
import io.holdfast.standard.Permission;
import io.holdfast.transport.tls.CertifiedRights;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/**
 * Bytes that a member of the cluster has signed with the key of its certificate: ECDSA with SHA-256 over a
 * purpose, a zero byte, and the bytes. The certificates travel along.
 *
 * @param signature DER
 * @param chain X.509 in DER: the signer's, then its issuers'; without the root
 */
public record SignedBytes(ByteString signature, List<ByteString> chain) {
    private static final String ALGORITHM = "SHA256withECDSA";
    private static final int MAX_CHAIN = 4;

    /**
     * Signs.
     *
     * @param purpose what such bytes are, so that they cannot be taken for others
     */
    public static SignedBytes sign(String purpose, ByteString bytes, TlsMaterial signer) {
        try {
            Signature signature = Signature.getInstance(ALGORITHM);
            signature.initSign(signer.key());
            update(signature, purpose, bytes);
            List<ByteString> chain = new ArrayList<>();
            for (X509Certificate certificate : signer.chain()) {
                chain.add(ByteString.copyFrom(certificate.getEncoded()));
            }
            return new SignedBytes(ByteString.copyFrom(signature.sign()), chain);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(signer.identity() + " cannot sign", e);
        }
    }

    private static void update(Signature signature, String purpose, ByteString bytes)
            throws GeneralSecurityException {
        signature.update((purpose + "\0").getBytes(StandardCharsets.US_ASCII));
        signature.update(bytes.asReadOnlyByteBuffer());
    }

    /**
     * Verifies the signature for this purpose and returns the signer.
     *
     * @param judge knows whom its cluster trusts now
     * @throws GeneralSecurityException when nobody of this cluster has, or they are others
     */
    public PeerIdentity verify(String purpose, ByteString bytes, TlsMaterial judge)
            throws GeneralSecurityException {
        if (chain.isEmpty() || chain.size() > MAX_CHAIN) {
            throw new CertificateException("it shows " + chain.size() + " certificates");
        }
        TlsMaterial.requireSmallChain(chain.stream().mapToLong(ByteString::size).sum());
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        List<X509Certificate> certificates = new ArrayList<>();
        for (ByteString certificate : chain) {
            certificates.add(
                    (X509Certificate)
                            factory.generateCertificate(
                                    new ByteArrayInputStream(certificate.toByteArray())));
        }
        PeerIdentity signer = judge.judge(certificates);
        // Operators sign grants here, for one client or a group; and statements, for which the
        // caller asks more.
        if (signer.role().equals(PeerIdentity.OPERATOR)
                && !CertifiedRights.of(certificates.getFirst()).maySomewhere(Permission.RESTORE)) {
            throw new CertificateException(signer + " has signed it, without restore permission");
        }
        Signature check = Signature.getInstance(ALGORITHM);
        check.initVerify(certificates.getFirst().getPublicKey());
        update(check, purpose, bytes);
        if (!check.verify(signature.toByteArray())) {
            throw new CertificateException("its signature is not that of " + signer);
        }
        return signer;
    }

    /** As {@link #verify}, where only an operator may sign. */
    public void requireOperator(String purpose, ByteString bytes, TlsMaterial judge)
            throws GeneralSecurityException {
        PeerIdentity signer = verify(purpose, bytes, judge);
        if (!signer.role().equals(PeerIdentity.OPERATOR)) {
            throw new CertificateException(signer + " has signed it, who is not an operator");
        }
    }

    /** As {@link #verify}, where only an administrator may sign. */
    public void requireAdministrator(String purpose, ByteString bytes, TlsMaterial judge)
            throws GeneralSecurityException {
        PeerIdentity signer = verify(purpose, bytes, judge);
        X509Certificate certificate =
                (X509Certificate)
                        CertificateFactory.getInstance("X.509")
                                .generateCertificate(chain.getFirst().newInput());
        if (!signer.role().equals(PeerIdentity.OPERATOR)
                || !CertifiedRights.of(certificate).may(Permission.ADMINISTER)) {
            throw new CertificateException(signer + " has signed it, who is not an administrator");
        }
    }
}
