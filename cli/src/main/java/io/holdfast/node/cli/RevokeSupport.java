package io.holdfast.node.cli;

import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RevocationResource;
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

/** Shared code of the three commands that revoke. */
final class RevokeSupport {
    private RevokeSupport() {}

    /**
     * Asks, signs and revokes.
     *
     * @param subjects whose certificates
     * @param what the same for people, beginning a sentence
     * @param next how it is enrolled anew
     */
    static int revoke(
            ClusterClient cluster,
            CommandOutput output,
            ConfirmationOptions confirmation,
            List<String> subjects,
            String what,
            String next) {
        confirmation.require(
                cluster.context().name(),
                what
                        + " will be refused by every node, storage and agent,"
                        + " permanently: a revocation cannot be undone.",
                output);
        Saved<ResourceView> saved = revoke(cluster, subjects, confirmation.reason());
        output.saved(saved, what + " is revoked. To readmit it with new keys: " + next + "\n");
        return ExitCode.DONE;
    }

    /** Signs and revokes. */
    static Saved<ResourceView> revoke(ClusterClient cluster, List<String> subjects, String reason) {
        String signed =
                Revocation.sign(cluster.identity(), subjects, InstantSource.system()).text();
        return cluster.write(api ->
                api.revoke(
                        new CertificateApi.Revoke(signed, cluster.context().operator(), reason)));
    }

    /**
     * What the cluster state says is revoked. Waits out the second in which a revocation was signed, because a replacement
     * certificate is valid only from the next one.
     */
    static RevocationLookup known(ClusterClient cluster) {
        Map<String, Instant> until = new HashMap<>();
        for (ResourceView view :
                cluster.read(api -> api.resources(Resource.Type.REVOCATION.word()))) {
            try {
                Revocation one =
                        cluster.identity()
                                .revocation(RevocationResource.of(view.toResource()).signed());
                one.subjects()
                        .forEach(s -> until.merge(s, one.until(), (a, b) -> a.isAfter(b) ? a : b));
            } catch (CertificateException e) {
                // Nobody obeys it, either.
            }
        }
        Instant now = InstantSource.system().instant();
        Instant second = now.truncatedTo(ChronoUnit.SECONDS);
        if (until.containsValue(second)) {
            Uninterruptibles.sleepUninterruptibly(Duration.between(now, second.plusSeconds(1)));
        }
        return subject -> Optional.ofNullable(until.get(subject));
    }
}
