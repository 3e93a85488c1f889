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
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The routing, permission, approval and auditing of every call of {@link NodeApi}. A test keeps the table complete, and
 * a call without a row is not served. A failover, the restore of one client and a revocation never wait for approval.
 */
public final class CallPolicies {
    static final Map<Method, CallPolicy<?>> BY_METHOD = Maps.uniqueIndex(table(), CallPolicy::method);

    private CallPolicies() {}

    public static CallPolicy<?> of(Apis.Call call) {
        return Objects.requireNonNull(BY_METHOD.get(call.method()), call.name());
    }

    /** Wraps this node's services so that each call is served at the node that its policy names. */
    public static NodeApi routed(NodeApi local, LeaderRouter router) {
        return Apis.answering(call -> switch (of(call).routing()) {
            case LOCAL, BY_SERVICE -> call.on(local);
            case PREFER_LEADER -> router.read(call::on, () -> call.on(local));
            case LEADER -> router.write(call::on, () -> call.on(local));
        });
    }

    private static List<CallPolicy<?>> table() {
        return List.<CallPolicy<?>>of(
                // Status
                unaudited(NodeApi::status, LOCAL, withFilterIfLimited(VIEW, ScopedViews::status)),
                unaudited(NodeApi::health, LOCAL, ANY_USER),
                unaudited(NodeApi::metrics, LOCAL, clusterWide(VIEW)),
                unaudited(NodeApi::standing, LOCAL, ANY_USER).forAnyOwner(),
                unaudited(NodeApi::outlook, LOCAL, clusterWide(VIEW)),
                audited(NodeApi::testAlert, BY_SERVICE, clusterWide(MAINTAIN)).when(Audit.AT_FIRST_NODE),
                unaudited(NodeApi::storeForecasts, LOCAL, clusterWide(VIEW)),
                unaudited(NodeApi::recoveries, LOCAL, clusterWide(VIEW)),
                // A log names every client's files, and people.
                audited(NodeApi::diagnostics, LOCAL, ADMIN).as("read diagnostics"),

                // Totals cannot be filtered afterwards, so these services count only the caller's
                // clients.
                unaudited(NodeApi::history, LOCAL, anyScope(VIEW)).forOwners(OwnerAccessRules::history),
                unaudited(NodeApi::searchJobs, LOCAL, withHandler(VIEW, ScopedViews::searchJobs)),

                // Configuration
                unaudited(NodeApi::resources, PREFER_LEADER, withHandler(VIEW, ScopedCalls::resources)),
                unaudited(NodeApi::clients, PREFER_LEADER, withFilterIfLimited(VIEW, ScopedCalls::clients)),
                unaudited(NodeApi::forecast, LEADER, withHandler(VIEW, ScopedCalls::forecast)),
                audited(NodeApi::putResource, LEADER, ScopedCalls::writeResources)
                        .withApproval(),
                audited(NodeApi::deleteResource, LEADER, ScopedCalls::writeResources)
                        .withApproval(),
                audited(NodeApi::change, LEADER, ScopedCalls::writeResources)
                        .as("change resources")
                        .withApproval(),

                // Jobs. An import is audited at its start.
                audited(NodeApi::startBackup, LEADER, withHandler(BACK_UP, ScopedCalls::startBackup))
                        .forOwners(OwnerAccessRules::backUp),
                audited(NodeApi::startRestore, LEADER, withHandler(RESTORE, ScopedCalls::startRestore))
                        .forOwners(OwnerAccessRules::restore),
                audited(NodeApi::startUndo, LEADER, withHandler(RESTORE, UndoAccess::startUndo))
                        .as("undo restore")
                        .forOwners(OwnerAccessRules::undo),
                unaudited(NodeApi::undoables, PREFER_LEADER, withHandler(VIEW, UndoAccess::undoables))
                        .forOwners(OwnerAccessRules::undoables),
                audited(NodeApi::cancelJob, LEADER, withHandler(VIEW, ScopedCalls::cancelJob))
                        .forOwners(OwnerAccessRules::cancel),
                unaudited(NodeApi::jobs, PREFER_LEADER, withHandler(VIEW, ScopedViews::jobs)),
                unaudited(NodeApi::job, BY_SERVICE, withHandler(VIEW, ScopedCalls::job))
                        .forOwners(OwnerAccessRules::ownedJob),
                unaudited(NodeApi::awaitJob, BY_SERVICE, withHandler(VIEW, ScopedCalls::awaitJob)),
                unaudited(NodeApi::jobCourse, PREFER_LEADER, withHandler(VIEW, ScopedViews::jobCourse))
                        .forOwners(OwnerAccessRules::jobCourse),
                unaudited(NodeApi::resolve, LOCAL, clusterWide(VIEW)),
                audited(NodeApi::startImport, LEADER, ADMIN),
                unaudited(NodeApi::reportImport, LEADER, ADMIN),

                // Signing a group restore needs the passphrase and the sealed keys.
                audited(NodeApi::prepareGroupRestore, LEADER, clusterWide(RESTORE)),
                audited(NodeApi::startGroupRestore, LEADER, clusterWide(RESTORE))
                        .withApproval(),
                audited(NodeApi::cancelGroupRestore, LEADER, clusterWide(RESTORE)),
                unaudited(NodeApi::groupRestores, LOCAL, clusterWide(VIEW)),
                unaudited(NodeApi::groupRestore, LOCAL, clusterWide(VIEW)),

                // Recovery plans
                audited(NodeApi::startPlan, LEADER, withHandler(RESTORE, PlanAccess::startPlan)),
                audited(NodeApi::controlPlan, LEADER, withHandler(RESTORE, PlanAccess::controlPlan)),
                audited(NodeApi::warm, LEADER, forClient(RESTORE, PlanApi.WarmRequest::client))
                        .as("update stand-in"),
                unaudited(NodeApi::plans, PREFER_LEADER, withFilterIfLimited(VIEW, PlanAccess::plans)),
                unaudited(NodeApi::planRuns, PREFER_LEADER, withFilterIfLimited(VIEW, PlanAccess::planRuns)),
                unaudited(NodeApi::planRun, PREFER_LEADER, withHandler(VIEW, PlanAccess::planRun)),
                unaudited(NodeApi::planScreens, PREFER_LEADER, withHandler(RESTORE, PlanAccess::planScreens)),

                // Backups
                unaudited(NodeApi::pieces, PREFER_LEADER, withHandlerIfLimited(VIEW, ScopedViews::pieces))
                        .forOwners(OwnerAccessRules::pieces),
                unaudited(NodeApi::listPieces, PREFER_LEADER, withHandlerIfLimited(VIEW, ScopedViews::listPieces))
                        .forOwners(OwnerAccessRules::listPieces),
                unaudited(NodeApi::piece, PREFER_LEADER, forBackup(VIEW)).forOwners(OwnerAccessRules::ownedBackup),
                unaudited(NodeApi::restorePoint, PREFER_LEADER, forClient(RESTORE, RestorePointApi.Wish::client)),
                audited(NodeApi::ls, PREFER_LEADER, withHandlerIfLimited(RESTORE, ScopedCalls::ls))
                        .as("list files")
                        .when(Audit.IF_FORBIDDEN)
                        .forOwners(OwnerAccessRules::list),
                audited(NodeApi::changes, PREFER_LEADER, withHandlerIfLimited(RESTORE, ScopedCalls::changes))
                        .as("compare backups")
                        .when(Audit.IF_FORBIDDEN)
                        .forOwners(OwnerAccessRules::changes),
                unaudited(NodeApi::find, LEADER, withHandlerIfLimited(RESTORE, ScopedCalls::find))
                        .forOwners(OwnerAccessRules::findVersions),
                unaudited(NodeApi::downloadable, BY_SERVICE, forBackup(RESTORE))
                        .forOwners(OwnerAccessRules::downloadable),
                audited(NodeApi::startDownload, LEADER, forBackup(RESTORE, DownloadRequest::piece))
                        .as("download")
                        .forOwners(OwnerAccessRules::startDownload),
                unaudited(NodeApi::readDownload, PREFER_LEADER, anyScope(RESTORE))
                        .forAnyOwner(),

                // Headers and frames are useless without keys, which ScopedViews hides from most
                // roles. With the passphrase a header opens its backup, so it is audited like a
                // restore.
                audited(NodeApi::sealedPiece, PREFER_LEADER, forBackup(RESTORE)).as("open piece"),
                audited(NodeApi::frames, LOCAL, forBackup(RESTORE, FrameRequest::piece))
                        .as("read frames")
                        .when(Audit.IF_FORBIDDEN),

                // Retention
                unaudited(NodeApi::retention, LEADER, withFilterIfLimited(VIEW, ScopedViews::retention)),
                unaudited(NodeApi::endings, PREFER_LEADER, withFilterIfLimited(VIEW, ScopedCalls::endings)),
                unaudited(NodeApi::holds, PREFER_LEADER, withFilterIfLimited(VIEW, ScopedCalls::holds)),
                audited(NodeApi::hold, LEADER, withHandlerIfLimited(HOLD, ScopedCalls::hold))
                        .as("add hold"),
                audited(NodeApi::release, LEADER, withHandlerIfLimited(HOLD, ScopedCalls::release))
                        .as("release hold")
                        .withApproval(),
                audited(NodeApi::takeBack, LEADER, withHandlerIfLimited(HOLD, ScopedCalls::takeBack)),
                audited(NodeApi::mark, LEADER, forBackup(HOLD, Marking::piece)).as("mark backup"),
                audited(NodeApi::confirm, LEADER, forClient(RESTORE, Confirmation::client))
                        .as("confirm machine"),
                audited(NodeApi::expire, LEADER, withHandlerIfLimited(EXPIRE, ScopedCalls::expire))
                        .as("expire pieces")
                        .withApproval(),
                unaudited(NodeApi::guests, PREFER_LEADER, forClient(VIEW)),
                audited(NodeApi::acknowledgeGuests, LEADER, forClient(CLIENTS, GoneGuests::client)),
                audited(NodeApi::releaseGuests, LEADER, forClient(EXPIRE, GoneGuests::client))
                        .withApproval(),
                audited(NodeApi::confirmClock, LEADER, clusterWide(EXPIRE)),

                // Storage
                unaudited(NodeApi::gc, LEADER, clusterWide(VIEW)),
                unaudited(NodeApi::gcPlan, LEADER, clusterWide(VIEW)),
                audited(NodeApi::collect, LEADER, clusterWide(MAINTAIN)).as("collect garbage"),
                audited(NodeApi::verify, LEADER, clusterWide(MAINTAIN)).as("verify stores"),
                unaudited(NodeApi::storages, LEADER, clusterWide(VIEW)),
                audited(NodeApi::storageFailover, LEADER, clusterWide(MOVE)),
                audited(NodeApi::storageFailback, LEADER, clusterWide(MOVE)),
                unaudited(NodeApi::vaults, PREFER_LEADER, clusterWide(VIEW)),
                audited(NodeApi::prepareVault, LEADER, ADMIN),
                audited(NodeApi::checkVault, LEADER, clusterWide(MAINTAIN)),

                // Sites. A standby serves a failover without a leader.
                unaudited(NodeApi::failoverPreflight, LOCAL, clusterWide(VIEW)),
                audited(NodeApi::failover, LOCAL, clusterWide(MOVE)).as("fail over"),
                audited(NodeApi::switchover, BY_SERVICE, clusterWide(MOVE)).as("switch over"),
                unaudited(NodeApi::move, BY_SERVICE, clusterWide(VIEW)),
                unaudited(NodeApi::lossLedger, LOCAL, clusterWide(VIEW)),
                unaudited(NodeApi::planPlaces, LOCAL, clusterWide(VIEW)),
                audited(NodeApi::rehearse, BY_SERVICE, clusterWide(MOVE)),
                audited(NodeApi::autoFailover, LEADER, clusterWide(MOVE))
                        .as("set automatic failover")
                        .withApproval(),
                audited(NodeApi::abandonSite, LEADER, clusterWide(MOVE)).withApproval(),
                audited(NodeApi::ackPolicy, LEADER, ADMIN).as("set ack policy").withApproval(),
                audited(NodeApi::changeSite, LEADER, ADMIN).withApproval(),
                unaudited(NodeApi::reconcileReport, PREFER_LEADER, anyScope(VIEW, ScopedCalls::reconcileReport)),
                audited(NodeApi::reconcileApply, LEADER, anyScope(MOVE, ScopedCalls::writeResources))
                        .withApproval(),
                audited(NodeApi::reconcileSign, LEADER, withHandler(MOVE, ScopedCalls::reconcileSign)),

                // Methods. An uploaded package takes effect only when a statement names it.
                unaudited(NodeApi::methods, LOCAL, clusterWide(VIEW)),
                unaudited(NodeApi::hooks, LOCAL, clusterWide(VIEW)),
                unaudited(NodeApi::packagePart, LOCAL, ADMIN),
                unaudited(NodeApi::uploadPackage, LOCAL, ADMIN),
                audited(NodeApi::pushMethods, LOCAL, forClient(CLIENTS, Push::client)),

                // Certificates and accounts
                unaudited(NodeApi::certificates, BY_SERVICE, clusterWide(VIEW)),
                audited(NodeApi::certifyAgent, LEADER, withHandlerIfLimited(CLIENTS, ScopedCalls::certifyAgent)),
                audited(NodeApi::renewCertificates, BY_SERVICE, ADMIN).when(Audit.AT_FIRST_NODE),
                audited(NodeApi::revoke, LEADER, clusterWide(REVOKE)).as("revoke certificates"),
                unaudited(NodeApi::accounts, PREFER_LEADER, clusterWide(AUDIT)),
                audited(NodeApi::putAccount, LEADER, ADMIN).as("set account"),
                audited(NodeApi::deleteAccount, LEADER, clusterWide(REVOKE)).as("remove account"),
                audited(NodeApi::changeOwnAccount, LEADER, ANY_USER).forAnyOwner(),
                audited(NodeApi::useUp, LEADER, ADMIN),

                // ApprovalGate decides which requests a caller sees and whose approval counts.
                unaudited(NodeApi::approvals, LOCAL, ANY_USER),
                audited(NodeApi::approve, BY_SERVICE, clusterWide(APPROVE)),
                audited(NodeApi::reject, BY_SERVICE, ScopedCalls::ownApproval),
                audited(NodeApi::joinFourEyes, BY_SERVICE, ScopedCalls::ownApproval),
                audited(NodeApi::switchFourEyes, BY_SERVICE, ADMIN),

                // Audit log
                unaudited(NodeApi::audit, LOCAL, clusterWide(AUDIT)),
                audited(api -> api.auditPart(0), LOCAL, clusterWide(AUDIT))
                        .as("export audit log")
                        .when(Audit.IF_FORBIDDEN),
                unaudited(NodeApi::verifyAudit, LOCAL, clusterWide(AUDIT)),
                audited(NodeApi::enterDeeds, LOCAL, ADMIN),

                // Portal
                unaudited(NodeApi::systems, LOCAL, anyScope(VIEW)).forAnyOwner(),
                unaudited(NodeApi::verdicts, LOCAL, forClient(VIEW)).forOwners(OwnerAccessRules::verdicts),
                unaudited(NodeApi::messages, LOCAL, forClient(VIEW)).forOwners(OwnerAccessRules::messages),
                audited(NodeApi::writeMessage, LEADER, forClient(BACK_UP, Writing::client))
                        .forOwners(OwnerAccessRules::writeMessage),
                unaudited(NodeApi::restoreTest, LOCAL, ADMIN).forOwners(OwnerAccessRules::restoreTest),
                audited(NodeApi::judge, LEADER, ADMIN).as("judge restore test").forOwners(OwnerAccessRules::judge),
                audited(NodeApi::acknowledge, LEADER, ADMIN)
                        .as("answer hand-over")
                        .forOwners(OwnerAccessRules::acknowledge),
                unaudited(NodeApi::settings, LOCAL, ADMIN).forAnyOwner(),
                audited(NodeApi::changeSettings, LEADER, ADMIN)
                        .as("change own settings")
                        .forAnyOwner());
    }
}
