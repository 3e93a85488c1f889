package io.holdfast.transport.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The identity and scope of an issuing CA: the URI {@code holdfast-issuer://<cluster>/<scope>/<id>} in its certificate. {@link
 * TlsMaterial} rejects certificates issued outside that scope.
 *
 * @param scope what the CA may certify
 * @param id {@code members}, or the node or operator that holds the CA
 */
public record IssuerIdentity(UUID cluster, Scope scope, String id) {
    private static final String URI_PREFIX = "holdfast-issuer:";
    private static final Pattern URI = Pattern.compile(
            "holdfast-issuer://([0-9a-f-]{36})/(members|agents|node|operator)/([A-Za-z0-9._@-]{1,100})");

    /** What an issuing authority may certify. */
    public enum Scope {
        /** May certify every role, and the sub-CAs of nodes. */
        MEMBERS,
        /** May certify agents only. */
        AGENTS,
        /** A node's deputy: may certify that node in each of its roles, and its agent CA. */
        NODE,
        /** An operator's deputy: may certify that operator only. */
        OPERATOR;

        /** Returns the scope's name in an issuer URI. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Reads the one issuer URI of a certificate.
     *
     * @throws CertificateException when there is none, more than one, or one of unknown form
     */
    public static IssuerIdentity from(X509Certificate certificate) throws CertificateException {
        List<String> uris = PeerIdentity.uris(certificate, URI_PREFIX);
        Matcher matcher = URI.matcher(uris.size() == 1 ? uris.get(0) : "");
        if (!matcher.matches()) {
            throw new CertificateException(
                    "Refused issuer %s: its certificate does not say what it may certify (holdfast-issuer://CLUSTER/members or agents/ID)"
                            .formatted(certificate.getSubjectX500Principal()));
        }
        return new IssuerIdentity(
                UUID.fromString(matcher.group(1)),
                Scope.valueOf(matcher.group(2).toUpperCase(Locale.ROOT)),
                matcher.group(3));
    }

    /** Whether it may certify peers of this role. */
    public boolean mayCertify(String role) {
        return switch (scope) {
            case MEMBERS -> true;
            case AGENTS -> role.equals(PeerIdentity.AGENT_ROLE);
            case NODE ->
                Set.of(
                                PeerIdentity.NODE_ROLE,
                                PeerIdentity.STORAGE_ROLE,
                                PeerIdentity.REHEARSAL_ROLE,
                                PeerIdentity.AGENT_ROLE)
                        .contains(role);
            case OPERATOR -> role.equals(PeerIdentity.OPERATOR_ROLE);
        };
    }

    /** Whether it is a delegate of the member CA, with which one new member certifies its own keys. */
    public boolean isDeputy() {
        return scope == Scope.NODE || scope == Scope.OPERATOR;
    }

    /** Returns this CA's name in revocations: {@code issuer/ID} or, for a deputy, the name of its node or operator. */
    public String subject() {
        return (isDeputy() ? scope.word() : "issuer") + "/" + id;
    }

    /** Returns the URI as it appears in certificates. */
    public String uri() {
        return "holdfast-issuer://" + cluster + "/" + scope.word() + "/" + id;
    }

    @Override
    public String toString() {
        return uri();
    }
}
