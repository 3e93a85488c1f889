package io.holdfast.node.cli.support;

import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RevocationResource;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.Revocation;
import io.holdfast.transport.tls.RevocationLookup;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Shared code of the commands that revoke certificates. */
public final class RevokeSupport {
    private RevokeSupport() {}

    /**
     * Asks for confirmation, revokes the subjects' certificates, and prints the result.
     *
     * @param displayName the subjects as the user knows them, capitalized
     * @param enrolCommand the command that enrols them again
     */
    public static int confirmAndRevoke(
            ClusterClient cluster,
            CommandOutput output,
            ConfirmationOptions confirmation,
            List<String> subjects,
            String displayName,
            String enrolCommand) {
        confirmation.require(
                cluster,
                "%s will be refused by every node, storage and agent, permanently: a revocation cannot be undone."
                        .formatted(displayName),
                output);
        Saved<ResourceView> saved = revoke(cluster, subjects, confirmation.reason());
        output.printSaved(saved, displayName + " is revoked. To readmit it with new keys: " + enrolCommand + "\n");
        return ExitCode.DONE;
    }

    /** Signs a revocation of the subjects' certificates, and submits it. */
    public static Saved<ResourceView> revoke(ClusterClient cluster, List<String> subjects, String reason) {
        String signed = Revocation.sign(cluster.identity(), subjects, InstantSource.system())
                .text();
        return cluster.write(api ->
                api.revoke(new CertificateApi.Revoke(signed, cluster.context().operator(), reason)));
    }

    /**
     * Returns the revocations in the cluster state. If one was signed in the current second, waits for the next, since only
     * then is a replacement certificate valid.
     */
    public static RevocationLookup fetchRevocations(ClusterClient cluster) {
        Map<String, Instant> until = new HashMap<>();
        for (ResourceView view : cluster.resources(Resource.Type.REVOCATION)) {
            try {
                Revocation one = cluster.identity()
                        .verifyRevocation(
                                RevocationResource.of(view.toResource()).signed());
                one.subjects().forEach(s -> until.merge(s, one.until(), (a, b) -> a.isAfter(b) ? a : b));
            } catch (CertificateException e) {
                // Nodes and agents ignore an invalid revocation too.
            }
        }
        Instant now = InstantSource.system().instant();
        Instant second = now.truncatedTo(ChronoUnit.SECONDS);
        if (until.containsValue(second)) {
            Uninterruptibles.sleepUninterruptibly(Duration.between(now, second.plusSeconds(1)));
        }
        return subject -> Optional.ofNullable(until.get(subject));
    }

    /** Whether a client was revoked, and none of its agents has joined since. */
    public static boolean isRevoked(ClusterClient cluster, Resource client) {
        return isRevoked(fetchRevocations(cluster), client);
    }

    public static boolean isRevoked(RevocationLookup revocations, Resource client) {
        return revocations
                .revokedUntil(PeerIdentity.AGENT_ROLE + "/" + client.id())
                .filter(until -> AgentPublicKey.areAllRevoked(client, until))
                .isPresent();
    }

    /** Returns when a subject's new certificate begins: backdated, but after its revoked ones. */
    public static Instant validityStart(ClusterClient cluster, String subject) {
        RevocationLookup revocations = fetchRevocations(cluster);
        Instant now = InstantSource.system().instant();
        return revocations.earliestNotBefore(subject, now.minus(CertificateAuthority.BACKDATE));
    }
}
