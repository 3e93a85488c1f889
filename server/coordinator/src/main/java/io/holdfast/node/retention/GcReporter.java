package io.holdfast.node.retention;

import io.holdfast.agent.proto.v1.CollectorStatusReply;
import io.holdfast.agent.proto.v1.ExplainCost;
import io.holdfast.agent.proto.v1.ExplainReply;
import io.holdfast.agent.proto.v1.ExplainRequest;
import io.holdfast.agent.proto.v1.ExplainTotals;
import io.holdfast.agent.proto.v1.FateGroup;
import io.holdfast.agent.proto.v1.FossilRun;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.gc.RetentionPlan;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.GcPlanView;
import io.holdfast.node.api.GcView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.node.stores.StoreGcClients.Response;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.GcRun;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.standard.Epoch;
import io.holdfast.storage.service.GcClient;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Reports the status of garbage collection and what it would delete. Changes nothing. Thread-safe. */
record GcReporter(
        RaftClusterStateStore stateStore,
        NodeRpcClients rpcClients,
        TombstoneWriter tombstones,
        StoreGcClients gcClients,
        GcPreconditions preconditions) {

    /** What each store has marked, and what deletion waits for. */
    GcView view(List<Response> responses, SurvivingCopyProof proof, boolean clockJumped) {
        StateQueries queries = proof.queries();
        ClusterState state = queries.state();
        List<String> waits = new ArrayList<>();
        if (clockJumped) {
            waits.add(
                    "the clock has jumped ahead: nothing expires or is deleted. Correct it; if it is right: holdfast retention confirm-clock");
        }
        OptionalLong skew = preconditions.clockSkewMillis(state, responses);
        if (skew.isEmpty()) {
            waits.add("a store does not answer: its clock is not known, so nothing expires");
        } else if (skew.getAsLong() >= StoreGcClients.MAX_SKEW.toMillis()) {
            waits.add("clocks disagree by " + skew.getAsLong() / 1_000 + " s: nothing expires");
        }
        if (!state.expiries().isEmpty()
                && preconditions.abandonedSite(state).isEmpty()
                && !preconditions.hasNoOtherSite(state)
                && stateStore.protectedIndex() < stateStore.appliedIndex()
                && state.replicationStatus().mode() != ReplicationStatus.Mode.SYNC) {
            waits.add("the other site has not acknowledged the expiries: nothing is marked");
        }
        long kept =
                state.expiries().stream().filter(e -> !e.isExpiredEverywhere()).count();
        if (kept >= ClusterState.MAX_KEPT_ELSEWHERE) {
            waits.add(kept + " backups are kept by one site alone, the maximum: others stay at both sites");
        }
        int nowhere = proof.countMissingEverywhere();
        if (nowhere > 0) {
            waits.add(Counts.of(nowhere, "backup is", "backups are")
                    + " to be kept by one site alone, and no store has"
                    + (nowhere == 1 ? " it" : " them")
                    + ": look for a storage that lost its disk (holdfast storage list)");
        }
        return new GcView(
                responses.stream().map(s -> view(queries, s)).toList(),
                state.gcRuns().stream().map(GcReporter::view).toList(),
                state.expiries().size() - kept,
                state.holds().size(),
                state.abandonedSite().map(a -> a.site().word()).orElse(null),
                kept,
                waits);
    }

    private GcView.Store view(StateQueries queries, Response seen) {
        String site = seen.store().site().word();
        String storage = seen.store().recordedAddress().toString();
        String endpoint = seen.store().endpoint().toString();
        if (!seen.reachable()) {
            return new GcView.Store(site, storage, endpoint, false, "", 0, 0, List.of(), List.of(seen.problem()));
        }
        CollectorStatusReply status = seen.status().orElseThrow();
        return new GcView.Store(
                site,
                storage,
                endpoint,
                true,
                status.getRole(),
                status.getGraceMillis() / 1_000,
                status.getSessions(),
                status.getRunsList().stream().map(GcReporter::view).toList(),
                GcPreconditions.freezeReasons(preconditions.standing(queries, seen.store()), status));
    }

    private static GcView.Mark view(FossilRun run) {
        return new GcView.Mark(
                run.getNumber(),
                Epoch.decode(run.getEpoch()).toString(),
                Moment.of(run.getMadeMicros()),
                run.getSessions(),
                run.getConfirmedBy() != 0,
                run.getFrames(),
                run.getBytes());
    }

    private static GcView.Run view(GcRun run) {
        return new GcView.Run(
                run.id(),
                run.site().word(),
                run.storage().toString(),
                run.work().name(),
                run.epoch().toString(),
                run.node(),
                Moment.of(run.beganMicros()),
                run.endedMicros() == 0 ? null : Moment.of(run.endedMicros()),
                run.outcome(),
                run.reasons(),
                run.frames(),
                run.bytes());
    }

    /** Asks one store what it would keep or delete, and why. */
    GcPlanView.Store plan(
            StateQueries queries,
            Response response,
            SurvivingCopyProof proof,
            List<RetentionService.Decisions> decisions,
            boolean irreversible,
            long skewMillis) {
        var store = response.store();
        String site = store.site().word();
        String storage = store.recordedAddress().toString();
        if (!response.reachable()) {
            return new GcPlanView.Store(site, storage, response.problem(), 0, 0, List.of(), List.of(), null);
        }
        Map<ExpiredPieceRules, List<ChunkId>> fates = new LinkedHashMap<>();
        Map<UUID, String> reasons = new HashMap<>();
        for (RetentionService.Decisions one : decisions) {
            RetentionPlan.Verdict verdict = one.verdict().at(store.site());
            if (verdict.action() != RetentionPlan.Action.GONE) {
                fates.computeIfAbsent(new ExpiredPieceRules(true, verdict.kind()), _ -> new ArrayList<>())
                        .add(one.row().header());
                reasons.put(one.row().piece(), verdict.reason());
            }
        }
        Set<UUID> elsewhere = proof.heldByCounterparts(store);
        for (ExpiredPiece expiry : queries.state().expiries()) {
            if (expiry.isExpiredAt(store.site())) {
                ExpiredPieceRules fate = proof.decide(
                        store, expiry, elsewhere, piece -> tombstones.hasTombstone(store.site(), piece), irreversible);
                fates.computeIfAbsent(fate, _ -> new ArrayList<>()).add(expiry.header());
                reasons.put(expiry.piece(), fate.reason() + ": " + expiry.reason());
            }
        }
        ExplainRequest.Builder request = ExplainRequest.newBuilder()
                .setOrder(gcClients.newOrder(skewMillis))
                .setStanding(preconditions.standing(queries, store))
                .setUnknown(FateGroup.newBuilder()
                        .setStays(true)
                        .setReason(
                                "no catalog lists it: it is a state of a running WAL job, its job has only just ended, or only the other site knows it;"
                                        + " else see: holdfast catalog rebuild --help"));
        EndedJobPieces ended = StoreGcClients.endedJobPieces(queries.state(), gcClients.nowMicros());
        request.addAllEnded(GcClient.toEndedJobs(ended)).addAllRevoked(GcClient.toRevokedClients(ended));
        fates.forEach((fate, ids) -> request.addGroups(FateGroup.newBuilder()
                .setStays(fate.stays())
                .setReason(fate.reason())
                .setIds(WireCodec.bytes(ids))));
        List<ExplainReply> lines = new ArrayList<>();
        try {
            rpcClients.gcClient(store.endpoint()).explain(request, lines::add);
        } catch (RemoteException e) {
            return new GcPlanView.Store(
                    site, storage, String.valueOf(e.getMessage()), 0, 0, List.of(), List.of(), null);
        }
        List<GcPlanView.Group> groups = new ArrayList<>();
        List<GcPlanView.Piece> pieces = new ArrayList<>();
        for (ExplainReply line : lines) {
            if (line.hasGroup()) {
                var g = line.getGroup();
                groups.add(new GcPlanView.Group(g.getOutcome(), g.getReason(), g.getFrames(), g.getBytes()));
            }
            if (line.hasPiece()) {
                var p = line.getPiece();
                UUID id = WireCodec.uuid(p.getPiece(), "piece");
                String why = reasons.getOrDefault(id, p.getReason());
                pieces.add(new GcPlanView.Piece(id, p.getStays(), why, p.getBytes(), p.getOwnBytes()));
            }
        }
        ExplainTotals all = lines.getFirst().getTotals();
        return new GcPlanView.Store(site, storage, "", all.getFrames(), all.getBytes(), groups, pieces, cost(all));
    }

    private static GcPlanView.@Nullable Cost cost(ExplainTotals totals) {
        ExplainCost cost = totals.getCost();
        return totals.hasCost()
                ? new GcPlanView.Cost(
                        cost.getRequests(), cost.getBytesRead(), cost.getBytesWritten(), cost.getBytesFreed())
                : null;
    }
}
