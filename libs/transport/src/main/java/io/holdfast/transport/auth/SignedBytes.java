package io.holdfast.transport.auth;

import com.google.protobuf.ByteString;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Rights;
import io.holdfast.transport.pki.CertificateChainParser;
import io.holdfast.transport.tls.CertifiedRights;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * A cluster member's signature, with its certificate chain: ECDSA with SHA-256 over a purpose, a zero byte, and the payload.
 *
 * @param signature in DER
 * @param chain X.509 in DER: the signer's certificate, then its issuers', without the root
 */
public record SignedBytes(ByteString signature, List<ByteString> chain) {
    private static final String ALGORITHM = "SHA256withECDSA";
    private static final int MAX_CHAIN_LENGTH = 4;

    /** @param purpose a domain separator, so that the signature is not valid for another kind of message */
    public static SignedBytes sign(String purpose, ByteString bytes, TlsMaterial signer) {
        try {
            Signature signature = Signature.getInstance(ALGORITHM);
            signature.initSign(signer.key());
            signature.update(message(purpose, bytes).asReadOnlyByteBuffer());
            List<ByteString> chain = new ArrayList<>();
            for (X509Certificate certificate : signer.chain()) {
                chain.add(ByteString.copyFrom(certificate.getEncoded()));
            }
            return new SignedBytes(ByteString.copyFrom(signature.sign()), chain);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(signer.identity() + " cannot sign", e);
        }
    }

    private static ByteString message(String purpose, ByteString bytes) {
        return ByteString.copyFromUtf8(purpose + "\0").concat(bytes);
    }

    /**
     * Verifies the signature for this purpose and returns the signer.
     *
     * @throws GeneralSecurityException if the signature does not match, or the signer is not a trusted member of the cluster
     */
    public PeerIdentity verify(String purpose, ByteString bytes, TlsMaterial verifier) throws GeneralSecurityException {
        return verify(message(purpose, bytes), verifier, rights -> rights.maySomewhere(Permission.RESTORE));
    }

    /** Verifies the text of a signed REST request, whose signer must be a data owner or an operator who may restore. */
    public void requireRestorer(ByteString text, TlsMaterial verifier) throws GeneralSecurityException {
        PeerIdentity signer =
                verify(text, verifier, rights -> rights.isOwner() || rights.maySomewhere(Permission.RESTORE));
        if (!signer.role().equals(PeerIdentity.OPERATOR_ROLE)) {
            throw new CertificateException(signer + " has signed it, who is not a person");
        }
    }

    private PeerIdentity verify(ByteString message, TlsMaterial verifier, Predicate<Rights> hasRequiredRights)
            throws GeneralSecurityException {
        if (chain.isEmpty() || chain.size() > MAX_CHAIN_LENGTH) {
            throw new CertificateException("it shows " + chain.size() + " certificates");
        }
        TlsMaterial.requireSmallChain(chain.stream().mapToLong(ByteString::size).sum());
        List<X509Certificate> certificates = new ArrayList<>();
        for (ByteString certificate : chain) {
            certificates.add(CertificateChainParser.parse(certificate.toByteArray()));
        }
        PeerIdentity signer = verifier.verifyPeer(certificates);
        // Grants need restore permission for some client or group; for statements, the caller
        // checks more.
        if (signer.role().equals(PeerIdentity.OPERATOR_ROLE)
                && !hasRequiredRights.test(CertifiedRights.of(certificates.getFirst()))) {
            throw new CertificateException(signer + " has signed it, without restore permission");
        }
        Signature check = Signature.getInstance(ALGORITHM);
        check.initVerify(certificates.getFirst().getPublicKey());
        check.update(message.asReadOnlyByteBuffer());
        if (!check.verify(signature.toByteArray())) {
            throw new CertificateException("its signature is not that of " + signer);
        }
        return signer;
    }

    /** As {@link #verify}, where only an operator may sign. */
    public void requireOperator(String purpose, ByteString bytes, TlsMaterial verifier)
            throws GeneralSecurityException {
        PeerIdentity signer = verify(purpose, bytes, verifier);
        if (!signer.role().equals(PeerIdentity.OPERATOR_ROLE)) {
            throw new CertificateException(signer + " has signed it, who is not an operator");
        }
    }

    /** As {@link #verify}, where only an administrator may sign. */
    public void requireAdministrator(String purpose, ByteString bytes, TlsMaterial verifier)
            throws GeneralSecurityException {
        PeerIdentity signer = verify(purpose, bytes, verifier);
        X509Certificate certificate =
                CertificateChainParser.parse(chain.getFirst().toByteArray());
        if (!signer.role().equals(PeerIdentity.OPERATOR_ROLE)
                || !CertifiedRights.of(certificate).may(Permission.ADMINISTER)) {
            throw new CertificateException(signer + " has signed it, who is not an administrator");
        }
    }
}
