package io.holdfast.node.service.backups;

import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.StorageApi;
import io.holdfast.node.api.StorageView;
import io.holdfast.node.api.VerificationView;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.stores.StorageFailoverManager;
import java.util.List;
import java.util.UUID;

/** Serves the failover, failback and verification of storage services. */
public record StorageAdminService(
        LeaderRouter router, StorageFailoverManager failovers, StoreVerifyService verifications, PieceService pieces)
        implements StorageApi {
    @Override
    public List<StorageView> storages() {
        return failovers.list();
    }

    @Override
    public Saved<StorageView> storageFailover(Requests.StorageMove request) {
        return router.saveBypassingPolicy(() -> failovers.failover(request));
    }

    @Override
    public Saved<StorageView> storageFailback(Requests.StorageMove request) {
        return router.saveBypassingPolicy(() -> failovers.failback(request));
    }

    @Override
    public VerificationView verify(Requests.Verify request) {
        UUID piece = request.piece();
        return piece == null
                ? verifications.verify(request)
                : verifications.verify(request, pieces.catalogRow(router.queries(), piece));
    }
}
