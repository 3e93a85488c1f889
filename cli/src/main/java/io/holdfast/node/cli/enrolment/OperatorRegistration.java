package io.holdfast.node.cli.enrolment;

import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.standard.OperatorResource;
import io.holdfast.standard.Resource;
import io.holdfast.transport.tls.CertifiedRights;
import java.security.cert.X509Certificate;
import java.util.UUID;

/** Records an operator's certificate in the cluster state. */
public final class OperatorRegistration {
    private OperatorRegistration() {}

    /** Saves an operator's resource, with the certificate's expiry and rights. */
    public static Saved<ResourceView> register(
            ClusterClient cluster, UUID id, String name, X509Certificate certificate) {
        Resource resource = new OperatorResource(
                        name,
                        certificate.getNotAfter().toInstant().toString(),
                        cluster.context().operator(),
                        CertifiedRights.ofOrNone(certificate))
                .toResource(id);
        return cluster.put(ResourceView.of(resource, -1));
    }
}
