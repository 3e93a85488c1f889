package io.holdfast.transport.tls;

import io.grpc.Context;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.wire.RpcErrors;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * The identity of a peer: the URI {@code holdfast://<cluster>/<role>/<id>} of its certificate.
 *
 * @param cluster the cluster that certified it
 * @param role one of {@link #ROLES}
 * @param id node name, client UUID or operator name; letters, digits and {@code ._@-}
 */
public record PeerIdentity(UUID cluster, String role, String id) {
    /** A server node. */
    public static final String NODE_ROLE = "node";

    /** A storage that is not part of a node. */
    public static final String STORAGE_ROLE = "storage";

    /** A media agent of a client. */
    public static final String AGENT_ROLE = "agent";

    /** A person or script that uses the command line. */
    public static final String OPERATOR_ROLE = "operator";

    /** The data owners' portal. */
    public static final String PORTAL_ROLE = "portal";

    /** A rehearsal's sandbox, which no production service accepts. */
    public static final String REHEARSAL_ROLE = "rehearsal";

    public static final Set<String> ROLES =
            Set.of(NODE_ROLE, STORAGE_ROLE, AGENT_ROLE, OPERATOR_ROLE, PORTAL_ROLE, REHEARSAL_ROLE);

    /** All roles except {@link #REHEARSAL_ROLE}. */
    public static final Set<String> PRODUCTION_ROLES =
            Set.of(NODE_ROLE, STORAGE_ROLE, AGENT_ROLE, OPERATOR_ROLE, PORTAL_ROLE);

    /** The caller's identity, within a gRPC handler of {@link GrpcServerHost}. */
    public static final Context.Key<PeerIdentity> CURRENT = Context.key("holdfast-peer");

    private static final Pattern URI_PATTERN = Pattern.compile(
            "holdfast://([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})" + "/([a-z]{1,16})/([A-Za-z0-9._@-]{1,100})");
    private static final Pattern ID_PATTERN = Pattern.compile("[A-Za-z0-9._@-]{1,100}");
    private static final int SAN_TYPE_URI = 6;

    public PeerIdentity {
        if (!ROLES.contains(role)) {
            throw new FormatException("role", role, "one of " + ROLES);
        }
        if (!ID_PATTERN.matcher(id).matches()) {
            throw new FormatException("peer id", id, "1 to 100 letters, digits or ._@-");
        }
    }

    /** Reads {@link #uri()}. */
    public static PeerIdentity parse(String uri) {
        Matcher matcher = URI_PATTERN.matcher(uri);
        if (!matcher.matches()) {
            throw new FormatException("peer URI", uri, "holdfast://CLUSTER-UUID/ROLE/ID");
        }
        return new PeerIdentity(UUID.fromString(matcher.group(1)), matcher.group(2), matcher.group(3));
    }

    /** The peer of a finished handshake in which its certificate was required and checked. */
    public static PeerIdentity of(SSLSession session) {
        try {
            return from((X509Certificate) session.getPeerCertificates()[0]);
        } catch (SSLPeerUnverifiedException | CertificateException e) {
            throw new IllegalStateException("The handshake let in a peer without identity", e);
        }
    }

    /**
     * Reads the one holdfast URI among a certificate's alternative names.
     *
     * @throws CertificateException when there is none, more than one, or one of unknown form
     */
    public static PeerIdentity from(X509Certificate certificate) throws CertificateException {
        List<String> uris = uris(certificate, "holdfast://");
        if (uris.size() != 1) {
            throw new CertificateException(
                    "Refused certificate %s: it carries %s URIs holdfast://CLUSTER/ROLE/ID, expected one"
                            .formatted(certificate.getSubjectX500Principal(), uris.size()));
        }
        try {
            return parse(uris.get(0));
        } catch (IllegalArgumentException e) {
            throw new CertificateException(
                    "Refused certificate %s: %s".formatted(certificate.getSubjectX500Principal(), e.getMessage()), e);
        }
    }

    /** Returns the URIs among a certificate's alternative names that start with {@code scheme}. */
    static List<String> uris(X509Certificate certificate, String scheme) throws CertificateException {
        Collection<List<?>> names;
        try {
            names = certificate.getSubjectAlternativeNames();
        } catch (CertificateParsingException e) {
            throw new CertificateException(
                    "Refused certificate %s: its alternative names are unreadable"
                            .formatted(certificate.getSubjectX500Principal()),
                    e);
        }
        return names == null
                ? List.of()
                : names.stream()
                        .filter(name -> Integer.valueOf(SAN_TYPE_URI).equals(name.get(0)))
                        .map(name -> String.valueOf(name.get(1)))
                        .filter(uri -> uri.startsWith(scheme))
                        .toList();
    }

    /**
     * The caller of the current gRPC handler.
     *
     * @throws io.grpc.StatusRuntimeException UNAUTHORIZED when nobody has been identified
     */
    public static PeerIdentity current() {
        PeerIdentity peer = CURRENT.get();
        if (peer == null) {
            throw RpcErrors.status(
                    ErrorDetail.Code.UNAUTHORIZED,
                    "Refused a caller without certificate",
                    "Use mutual TLS with a certificate of this cluster");
        }
        return peer;
    }

    /**
     * Returns the caller if it has one of these roles.
     *
     * @param operation names the call in the error message
     * @throws io.grpc.StatusRuntimeException UNAUTHORIZED otherwise
     */
    public static PeerIdentity requireCallerRole(Set<String> roles, String operation) {
        PeerIdentity peer = current();
        if (!roles.contains(peer.role())) {
            throw PeerAuthInterceptor.forbidden(
                    peer,
                    "Refused %s %s: %s is for %s".formatted(peer.role(), peer.id(), operation, roles),
                    PeerAuthInterceptor.ALARMS.get());
        }
        return peer;
    }

    /** Returns this peer's name in revocations, such as {@code agent/ID}. */
    public String subject() {
        return role + "/" + id;
    }

    /** Returns the URI as it appears in certificates. */
    public String uri() {
        return "holdfast://" + cluster + "/" + role + "/" + id;
    }

    @Override
    public String toString() {
        return uri();
    }
}
