package io.holdfast.node.recovery;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.NodeCredentialIssuer;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.OperatorResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RevocationResource;
import io.holdfast.standard.Rights;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.IssuerIdentity;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.Revocation;
import io.holdfast.transport.tls.RevocationLookup;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.http.HttpClient;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BinaryOperator;
import java.util.function.Function;

/**
 * Issues a recovery's certificates: an operator's, used to revoke those of the lost machines, and the node's, valid from after
 * that. A lost machine that reappears is thus refused in any epoch. Its agent CA is revoked too, and the node recertifies the
 * recorded keys of surviving agents.
 */
final class RecoveryCertIssuer {
    /** Nodes tolerate five minutes of clock skew for revocations and certificate start times. Each gets half of that margin. */
    private static final Duration REVOCATION_BACKDATE = CertificateAuthority.BACKDATE.dividedBy(2);

    private final UnlockedMbr keys;
    private final InstantSource clock;
    private final Map<String, Instant> revokedUntil = new HashMap<>();
    private final RevocationLookup revocations = subject -> Optional.ofNullable(revokedUntil.get(subject));
    private final MemberCredentials credentials;
    private final TlsMaterial operator;
    private final Revocation lostNodesRevocation;

    RecoveryCertIssuer(UnlockedMbr keys, ClusterState state, String name, Set<String> lostNodes, InstantSource clock)
            throws IOException {
        requireCurrentCa(keys, state, clock);
        this.keys = keys;
        this.clock = clock;
        revocationsIn(state, keys, clock).forEach(this::addRevocation);
        this.credentials = keys.memberCa()
                .enrol(
                        PeerIdentity.OPERATOR_ROLE,
                        name,
                        revocations.earliestNotBefore(
                                "operator/" + name, clock.instant().minus(CertificateAuthority.BACKDATE)),
                        ClusterFolderCreator.MEMBER_VALIDITY,
                        List.of());
        this.operator = keys.toTlsMaterial(credentials);
        this.lostNodesRevocation = Revocation.sign(
                operator,
                lostNodes.stream()
                        .flatMap(node -> NodeCredentialIssuer.revocationSubjects(node).stream())
                        .toList(),
                InstantSource.offset(clock, REVOCATION_BACKDATE.negated()));
        addRevocation(lostNodesRevocation);
    }

    private static List<Revocation> revocationsIn(ClusterState state, UnlockedMbr keys, InstantSource clock)
            throws IOException {
        TlsMaterial verifier = keys.temporaryIdentity(PeerIdentity.OPERATOR_ROLE, "recovery", clock.instant());
        List<Revocation> all = new ArrayList<>();
        for (VersionedResource resource : state.resources(Resource.Type.REVOCATION)) {
            try {
                all.add(verifier.verifyRevocation(
                        RevocationResource.of(resource.resource()).signed()));
            } catch (CertificateException e) {
                // Nodes ignore an invalid revocation too.
            }
        }
        return all;
    }

    /** Refuses an MBR whose CA this state has revoked: nobody would accept the node or the operator that it certifies. */
    static void requireCurrentCa(UnlockedMbr keys, ClusterState state, InstantSource clock) throws IOException {
        X509Certificate ca = keys.memberCa().chain().getFirst();
        String subject;
        try {
            subject = IssuerIdentity.from(ca).subject();
        } catch (CertificateException e) {
            throw new IOException("The CA in the MBR has no name. Use another copy of the MBR.", e);
        }
        for (Revocation revocation : revocationsIn(state, keys, clock)) {
            if (revocation.subjects().contains(subject)
                    && !ca.getNotBefore().toInstant().isAfter(revocation.until())) {
                throw ApiException.failed(
                        "This MBR is outdated: the keys were rotated at %s, which revoked its CA. Nothing was recovered."
                                .formatted(revocation.until()),
                        "Use the MBR that the store carries: give --store DIR and the current passphrase, without --mbr.");
            }
        }
    }

    private void addRevocation(Revocation revocation) {
        revocation
                .subjects()
                .forEach(subject ->
                        revokedUntil.merge(subject, revocation.until(), BinaryOperator.maxBy(Instant::compareTo)));
    }

    MemberCredentials credentials() {
        return credentials;
    }

    NodeCredentialIssuer nodeIssuer() {
        return new NodeCredentialIssuer(keys.memberCa(), revocations, clock);
    }

    /** Returns the revocation of the lost machines' certificates. */
    RevocationResource revocation() {
        return new RevocationResource(
                lostNodesRevocation.subjects().getFirst() + " " + lostNodesRevocation.until(),
                lostNodesRevocation.text(),
                operator.identity().id(),
                "replaced by a recovery");
    }

    /** Returns the operator's resource, reusing the id of an existing operator with that name. */
    Resource operatorResource(ClusterState state, UUID newId) {
        String name = operator.identity().id();
        return new OperatorResource(
                        name,
                        operator.chain().getFirst().getNotAfter().toInstant().toString(),
                        name,
                        Rights.ADMINISTRATOR)
                .toResource(state.resource(Resource.Type.OPERATOR, name)
                        .map(r -> r.resource().id())
                        .orElse(newId));
    }

    <T> T callAsOperator(NodeAddress node, Function<NodeApi, T> call) {
        try (HttpClient pool = TlsIdentity.newHttpClient(operator)) {
            return call.apply(
                    RestClient.of(pool, new TlsIdentity(operator), node.rest()).api());
        }
    }
}
