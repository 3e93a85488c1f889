package io.holdfast.node.service.enrolment;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.service.status.StatusService;
import io.holdfast.standard.NodeAddress;
import io.holdfast.transport.tls.PeerIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists, issues, renews and revokes certificates, on all nodes. */
public record CertificateService(
        String nodeId, LeaderRouter router, CertificateManager manager, StatusService status, Supplier<UUID> newId)
        implements CertificateApi {
    private static final Logger LOG = LoggerFactory.getLogger(CertificateService.class);

    @Override
    public List<CertificateView> certificates() {
        List<CertificateView> all = new ArrayList<>(manager.knownCertificates());
        if (LeaderRouter.isForwarded()) {
            return all;
        }
        List<NodeAddress> reachable = status.reachableNodes();
        for (NodeAddress node : router.queries().mbr().others(nodeId)) {
            try {
                if (!reachable.contains(node)) {
                    all.add(CertificateManager.unreachableView(node));
                    continue;
                }
                router.apiOf(node).certificates().stream()
                        .filter(c -> c.holder().equals(node.id()))
                        .filter(c -> c.chain() != null || c.identity().startsWith(PeerIdentity.AGENT_ROLE + "/"))
                        .forEach(all::add);
            } catch (ApiException e) {
                all.add(CertificateManager.unreachableView(node));
            }
        }
        return all;
    }

    @Override
    public String certifyAgent(AgentToCertify agent) {
        return manager.certify(agent);
    }

    @Override
    public List<String> renewCertificates(Renewals renewals) {
        List<String> renewed = new ArrayList<>(manager.renew(renewals));
        if (!LeaderRouter.isForwarded()) {
            for (NodeAddress node : router.queries().mbr().others(nodeId)) {
                try {
                    renewed.addAll(router.apiOf(node).renewCertificates(renewals));
                } catch (ApiException e) {
                    if (e.kind() != ApiException.Kind.UNAVAILABLE) {
                        throw e;
                    }
                    LOG.info("Node {} is not renewed: {}", node.id(), e.getMessage());
                }
            }
        }
        return renewed;
    }

    @Override
    public Saved<ResourceView> revoke(Revoke request) {
        return router.saveBypassingPolicy(() -> manager.revoke(request, newId.get()));
    }
}
