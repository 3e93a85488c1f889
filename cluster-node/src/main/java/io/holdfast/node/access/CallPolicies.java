package io.holdfast.node.access;

import static io.holdfast.node.access.AccessRule.ADMIN;
import static io.holdfast.node.access.AccessRule.ANY_USER;
import static io.holdfast.node.access.AccessRule.anyScope;
import static io.holdfast.node.access.AccessRule.clusterWide;
import static io.holdfast.node.access.AccessRule.forBackup;
import static io.holdfast.node.access.AccessRule.forClient;
import static io.holdfast.node.access.AccessRule.withFilterIfLimited;
import static io.holdfast.node.access.AccessRule.withHandler;
import static io.holdfast.node.access.AccessRule.withHandlerIfLimited;
import static io.holdfast.node.access.CallPolicy.Routing.BY_SERVICE;
import static io.holdfast.node.access.CallPolicy.Routing.LEADER;
import static io.holdfast.node.access.CallPolicy.Routing.LOCAL;
import static io.holdfast.node.access.CallPolicy.Routing.PREFER_LEADER;
import static io.holdfast.node.access.CallPolicy.audited;
import static io.holdfast.node.access.CallPolicy.unaudited;
import static io.holdfast.standard.Permission.APPROVE;
import static io.holdfast.standard.Permission.AUDIT;
import static io.holdfast.standard.Permission.BACK_UP;
import static io.holdfast.standard.Permission.CLIENTS;
import static io.holdfast.standard.Permission.EXPIRE;
import static io.holdfast.standard.Permission.HOLD;
import static io.holdfast.standard.Permission.MAINTAIN;
import static io.holdfast.standard.Permission.MOVE;
import static io.holdfast.standard.Permission.RESTORE;
import static io.holdfast.standard.Permission.REVOKE;
import static io.holdfast.standard.Permission.VIEW;

import com.google.common.collect.Maps;
import io.holdfast.node.access.CallPolicy.Audit;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.BrowseApi.DownloadRequest;
import io.holdfast.node.api.GuestApi.GoneGuests;
import io.holdfast.node.api.LifetimeApi.Confirmation;
import io.holdfast.node.api.LifetimeApi.Marking;
import io.holdfast.node.api.MethodApi.Push;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OwnerApi.Writing;
import io.holdfast.node.api.PieceApi.FrameRequest;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.RestorePointApi;
import io.holdfast.node.service.routing.LeaderRouter;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The routing, permission and auditing of every call of {@link NodeApi}. A test keeps the table complete. */
public final class CallPolicies {
    static final Map<String, CallPolicy> BY_NAME = Maps.uniqueIndex(table(), CallPolicy::name);

    private CallPolicies() {}

    public static CallPolicy of(String method) {
        return Objects.requireNonNull(BY_NAME.get(method), method);
    }

    /** Wraps this node's services so that each call is served at the node that its policy names. */
    public static NodeApi routed(NodeApi local, LeaderRouter router) {
        return Apis.answering(call -> switch (of(call.name()).routing()) {
            case LOCAL, BY_SERVICE -> call.on(local);
            case PREFER_LEADER -> router.read(call::on, () -> call.on(local));
            case LEADER -> router.write(call::on, () -> call.on(local));
        });
    }

    private static List<CallPolicy> table() {
        return List.of(
                // Status
                unaudited("status", LOCAL, withFilterIfLimited(VIEW, ScopedViews::status)),
                unaudited("health", LOCAL, ANY_USER),
                unaudited("metrics", LOCAL, clusterWide(VIEW)),
                unaudited("standing", LOCAL, ANY_USER),
                unaudited("outlook", LOCAL, clusterWide(VIEW)),
                audited("testAlert", BY_SERVICE, clusterWide(MAINTAIN)).when(Audit.AT_FIRST_NODE),
                unaudited("storeForecasts", LOCAL, clusterWide(VIEW)),
                // A log names every client's files, and people.
                audited("diagnostics", LOCAL, ADMIN).as("read diagnostics"),

                // Totals cannot be filtered afterwards, so these services count only the caller's
                // clients.
                unaudited("history", LOCAL, anyScope(VIEW)),
                unaudited("searchJobs", LOCAL, withHandler(VIEW, ScopedViews::searchJobs)),

                // Configuration
                unaudited("resources", PREFER_LEADER, withHandler(VIEW, ScopedCalls::resources)),
                unaudited("clients", PREFER_LEADER, withFilterIfLimited(VIEW, ScopedCalls::clients)),
                unaudited("forecast", LEADER, withHandler(VIEW, ScopedCalls::forecast)),
                audited("putResource", LEADER, ScopedCalls::writeResources),
                audited("deleteResource", LEADER, ScopedCalls::writeResources),
                audited("change", LEADER, ScopedCalls::writeResources).as("change resources"),

                // Jobs. An import is audited at its start.
                audited("startBackup", LEADER, withHandler(BACK_UP, ScopedCalls::startBackup)),
                audited("startRestore", LEADER, withHandler(RESTORE, ScopedCalls::startRestore)),
                audited("startUndo", LEADER, withHandler(RESTORE, UndoAccess::startUndo))
                        .as("undo restore"),
                unaudited("undoables", PREFER_LEADER, withHandler(VIEW, UndoAccess::undoables)),
                audited("cancelJob", LEADER, withHandler(VIEW, ScopedCalls::cancelJob)),
                unaudited("jobs", PREFER_LEADER, withHandler(VIEW, ScopedViews::jobs)),
                unaudited("job", BY_SERVICE, withHandler(VIEW, ScopedCalls::job)),
                unaudited("jobCourse", PREFER_LEADER, withHandler(VIEW, ScopedViews::jobCourse)),
                unaudited("resolve", LOCAL, clusterWide(VIEW)),
                audited("startImport", LEADER, ADMIN),
                unaudited("reportImport", LEADER, ADMIN),

                // Signing a group restore needs the passphrase and the sealed keys.
                audited("prepareGroupRestore", LEADER, clusterWide(RESTORE)),
                audited("startGroupRestore", LEADER, clusterWide(RESTORE)),
                audited("cancelGroupRestore", LEADER, clusterWide(RESTORE)),
                unaudited("groupRestores", LOCAL, clusterWide(VIEW)),
                unaudited("groupRestore", LOCAL, clusterWide(VIEW)),

                // Recovery plans
                audited("startPlan", LEADER, withHandler(RESTORE, PlanAccess::startPlan)),
                audited("controlPlan", LEADER, withHandler(RESTORE, PlanAccess::controlPlan)),
                audited("warm", LEADER, forClient(RESTORE, PlanApi.WarmRequest::client))
                        .as("update stand-in"),
                unaudited("plans", PREFER_LEADER, withFilterIfLimited(VIEW, PlanAccess::plans)),
                unaudited("planRuns", PREFER_LEADER, withFilterIfLimited(VIEW, PlanAccess::planRuns)),
                unaudited("planRun", PREFER_LEADER, withHandler(VIEW, PlanAccess::planRun)),
                unaudited("planScreens", PREFER_LEADER, withHandler(RESTORE, PlanAccess::planScreens)),

                // Backups
                unaudited("pieces", PREFER_LEADER, withHandlerIfLimited(VIEW, ScopedViews::pieces)),
                unaudited("listPieces", PREFER_LEADER, withHandlerIfLimited(VIEW, ScopedViews::listPieces)),
                unaudited("piece", PREFER_LEADER, forBackup(VIEW)),
                unaudited("restorePoint", PREFER_LEADER, forClient(RESTORE, RestorePointApi.Wish::client)),
                audited("ls", PREFER_LEADER, withHandlerIfLimited(RESTORE, ScopedCalls::ls))
                        .as("list files")
                        .when(Audit.IF_FORBIDDEN),
                audited("changes", PREFER_LEADER, withHandlerIfLimited(RESTORE, ScopedCalls::changes))
                        .as("compare backups")
                        .when(Audit.IF_FORBIDDEN),
                unaudited("find", LEADER, withHandlerIfLimited(RESTORE, ScopedCalls::find)),
                unaudited("downloadable", BY_SERVICE, forBackup(RESTORE)),
                audited("startDownload", LEADER, forBackup(RESTORE, DownloadRequest::piece))
                        .as("download"),
                unaudited("readDownload", PREFER_LEADER, anyScope(RESTORE)),

                // Headers and frames are useless without keys, which ScopedViews hides from most
                // roles. With the passphrase a header opens its backup, so it is audited like a
                // restore.
                audited("sealedPiece", PREFER_LEADER, forBackup(RESTORE)).as("open piece"),
                audited("frames", LOCAL, forBackup(RESTORE, FrameRequest::piece))
                        .as("read frames")
                        .when(Audit.IF_FORBIDDEN),

                // Retention
                unaudited("retention", LEADER, withFilterIfLimited(VIEW, ScopedViews::retention)),
                unaudited("endings", PREFER_LEADER, withFilterIfLimited(VIEW, ScopedCalls::endings)),
                unaudited("holds", PREFER_LEADER, withFilterIfLimited(VIEW, ScopedCalls::holds)),
                audited("hold", LEADER, withHandlerIfLimited(HOLD, ScopedCalls::hold))
                        .as("add hold"),
                audited("release", LEADER, withHandlerIfLimited(HOLD, ScopedCalls::release))
                        .as("release hold"),
                audited("takeBack", LEADER, withHandlerIfLimited(HOLD, ScopedCalls::takeBack)),
                audited("mark", LEADER, forBackup(HOLD, Marking::piece)).as("mark backup"),
                audited("confirm", LEADER, forClient(RESTORE, Confirmation::client))
                        .as("confirm machine"),
                audited("expire", LEADER, withHandlerIfLimited(EXPIRE, ScopedCalls::expire))
                        .as("expire pieces"),
                unaudited("guests", PREFER_LEADER, forClient(VIEW)),
                audited("acknowledgeGuests", LEADER, forClient(CLIENTS, GoneGuests::client)),
                audited("releaseGuests", LEADER, forClient(EXPIRE, GoneGuests::client)),
                audited("confirmClock", LEADER, clusterWide(EXPIRE)),

                // Storage
                unaudited("gc", LEADER, clusterWide(VIEW)),
                unaudited("gcPlan", LEADER, clusterWide(VIEW)),
                audited("collect", LEADER, clusterWide(MAINTAIN)).as("collect garbage"),
                audited("verify", LEADER, clusterWide(MAINTAIN)).as("verify stores"),
                unaudited("storages", LEADER, clusterWide(VIEW)),
                audited("storageFailover", LEADER, clusterWide(MOVE)),
                audited("storageFailback", LEADER, clusterWide(MOVE)),

                // Sites. A standby serves a failover without a leader.
                unaudited("failoverPreflight", LOCAL, clusterWide(VIEW)),
                audited("failover", LOCAL, clusterWide(MOVE)).as("fail over"),
                audited("switchover", BY_SERVICE, clusterWide(MOVE)).as("switch over"),
                unaudited("move", BY_SERVICE, clusterWide(VIEW)),
                unaudited("lossLedger", LOCAL, clusterWide(VIEW)),
                audited("rehearse", BY_SERVICE, clusterWide(MOVE)),
                audited("autoFailover", LEADER, clusterWide(MOVE)).as("set automatic failover"),
                audited("abandonSite", LEADER, clusterWide(MOVE)),
                audited("ackPolicy", LEADER, ADMIN).as("set ack policy"),
                audited("changeSite", LEADER, ADMIN),
                unaudited("reconcileReport", PREFER_LEADER, anyScope(VIEW, ScopedCalls::reconcileReport)),
                audited("reconcileApply", LEADER, anyScope(MOVE, ScopedCalls::writeResources)),
                audited("reconcileSign", LEADER, withHandler(MOVE, ScopedCalls::reconcileSign)),

                // Methods. An uploaded package takes effect only when a statement names it.
                unaudited("methods", LOCAL, clusterWide(VIEW)),
                unaudited("packagePart", LOCAL, ADMIN),
                unaudited("uploadPackage", LOCAL, ADMIN),
                audited("pushMethods", LOCAL, forClient(CLIENTS, Push::client)),

                // Certificates and accounts
                unaudited("certificates", BY_SERVICE, clusterWide(VIEW)),
                audited("certifyAgent", LEADER, withHandlerIfLimited(CLIENTS, ScopedCalls::certifyAgent)),
                audited("renewCertificates", BY_SERVICE, ADMIN).when(Audit.AT_FIRST_NODE),
                audited("revoke", LEADER, clusterWide(REVOKE)).as("revoke certificates"),
                unaudited("accounts", PREFER_LEADER, clusterWide(AUDIT)),
                audited("putAccount", LEADER, ADMIN).as("set account"),
                audited("deleteAccount", LEADER, clusterWide(REVOKE)).as("remove account"),
                audited("changeOwnAccount", LEADER, ANY_USER),
                audited("useUp", LEADER, ADMIN),

                // ApprovalGate decides which requests a caller sees and whose approval counts.
                unaudited("approvals", LOCAL, ANY_USER),
                audited("approve", BY_SERVICE, clusterWide(APPROVE)),
                audited("reject", BY_SERVICE, ScopedCalls::ownApproval),
                audited("joinFourEyes", BY_SERVICE, ScopedCalls::ownApproval),
                audited("switchFourEyes", BY_SERVICE, ADMIN),

                // Audit log
                unaudited("audit", LOCAL, clusterWide(AUDIT)),
                audited("auditPart", LOCAL, clusterWide(AUDIT))
                        .as("export audit log")
                        .when(Audit.IF_FORBIDDEN),
                unaudited("verifyAudit", LOCAL, clusterWide(AUDIT)),
                audited("enterDeeds", LOCAL, ADMIN),

                // Portal. OwnerAccessRules admits the data owners themselves.
                unaudited("systems", LOCAL, anyScope(VIEW)),
                unaudited("verdicts", LOCAL, forClient(VIEW)),
                unaudited("messages", LOCAL, forClient(VIEW)),
                audited("writeMessage", LEADER, forClient(BACK_UP, Writing::client)),
                unaudited("restoreTest", LOCAL, ADMIN),
                audited("judge", LEADER, ADMIN).as("judge restore test"),
                audited("acknowledge", LEADER, ADMIN).as("answer hand-over"),
                unaudited("settings", LOCAL, ADMIN),
                audited("changeSettings", LEADER, ADMIN).as("change own settings"));
    }
}
