package io.holdfast.transport.tls;

import io.holdfast.standard.Rights;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * The permissions in an operator's or delegate's certificate, as a second URI: {@code holdfast:rights:viewer}. Administrators have
 * no such URI. Releases that predate permissions see two identities and reject the certificate, rather than treating a viewer as an
 * administrator.
 */
public final class CertifiedRights {
    private static final String URI_PREFIX = "holdfast:rights:";

    private CertifiedRights() {}

    /** Encodes rights as a URI; empty for an administrator. */
    public static Optional<String> uri(Rights rights) {
        return rights.isAdministrator()
                ? Optional.empty()
                : Optional.of(URI_PREFIX + URLEncoder.encode(rights.toString(), StandardCharsets.UTF_8));
    }

    /**
     * Returns the rights in a certificate. Meaningful only for an operator whose chain has been verified.
     *
     * @throws CertificateException if the rights are malformed or unknown
     */
    public static Rights of(X509Certificate certificate) throws CertificateException {
        List<String> uris = PeerIdentity.uris(certificate, URI_PREFIX);
        if (uris.isEmpty()) {
            return Rights.ADMINISTRATOR;
        }
        String refused = "Refused certificate " + certificate.getSubjectX500Principal() + ": ";
        if (uris.size() > 1) {
            throw new CertificateException(refused + "it names its rights more than once");
        }
        try {
            return Rights.parse(
                    URLDecoder.decode(uris.getFirst().substring(URI_PREFIX.length()), StandardCharsets.UTF_8));
        } catch (IllegalArgumentException e) {
            throw new CertificateException(refused + e.getMessage(), e);
        }
    }

    /** Like {@link #of}, but returns no rights instead of throwing. For this process's own or an already verified certificate. */
    public static Rights ofOrNone(X509Certificate certificate) {
        try {
            return of(certificate);
        } catch (CertificateException e) {
            return Rights.NONE;
        }
    }
}
