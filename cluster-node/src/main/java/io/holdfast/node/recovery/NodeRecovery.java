package io.holdfast.node.recovery;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.folder.StoreReader;
import io.holdfast.chunk.folder.VaultMarker;
import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.config.ConfigException;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.spi.RecoveryReport;
import io.holdfast.node.cli.spi.RecoveryRunner;
import io.holdfast.node.config.MbrNodeBootstrap;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.init.AlertSecretCipher;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.UnlockedDomainKeys;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.node.site.PostRecoveryFailover;
import io.holdfast.node.state.StateResources;
import io.holdfast.node.stores.CatalogLocation;
import io.holdfast.node.stores.StateBackupFile;
import io.holdfast.replication.raft.PromotionEligibilityTracker;
import io.holdfast.replication.raft.RaftStorageIncarnation;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RevocationResource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.epoch.EpochGuard;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Executes a {@link RecoveryPlan}: inspects, asks the user, and writes the folders of a node and an operator. Single use. */
final class NodeRecovery {
    /** Time limit for verifying one client's backups, unless a merge depends on the result. */
    private static final Duration VERIFY_TIMEOUT = Duration.ofMinutes(2);

    private static final Duration LEADER_POLL_INTERVAL = Duration.ofMillis(500);
    private static final int MAX_LEADER_POLLS = 60;

    private final UnlockedMbr keys;
    private final RecoveryRunner.Request request;
    private final RecoveryReport report;
    private final InstantSource clock;
    private final SecureRandom random;
    private final Optional<VaultImport> vault;
    private final Optional<StateBackupFile> stateBackup;
    private final String nodeId;
    private final Site site;
    private final Optional<HostChange> hostChange;

    /** The newest MBR seen so far. The supplied file may be years old. */
    private Mbr mbr;

    /** The store or vault to recover from; once that is copied or fetched, the node's own store. */
    private Optional<Path> store;

    /** Present once the vault is copied. */
    private Optional<VaultBackups> ofVault = Optional.empty();

    private List<NodeDescription> peerDescriptions = List.of();

    NodeRecovery(
            UnlockedMbr keys,
            RecoveryRunner.Request request,
            RecoveryReport report,
            InstantSource clock,
            SecureRandom random)
            throws IOException {
        this.keys = keys;
        this.request = request;
        this.report = report;
        this.clock = clock;
        this.random = random;
        this.store = findStore(keys.mbr(), request);
        this.stateBackup = store.isEmpty() ? Optional.empty() : Optional.of(readStateBackup(store.get(), keys, report));
        this.mbr = stateBackup
                .flatMap(c -> c.tail().materialize().mbr())
                .filter(m -> !m.isOlderThan(keys.mbr()))
                .orElse(keys.mbr());
        this.nodeId = resolveNodeId(mbr, request);
        this.hostChange = request.host().map(host -> new HostChange(nodeId, host, report));
        this.site = mbr.siteOf(nodeId).orElseThrow();
        this.vault = store.filter(VaultMarker::isIn).map(folder -> new VaultImport(folder, ownStore(), nodeId, report));
    }

    private Path ownStore() {
        return RecoveryStagingFolder.storePath(request.folder(), nodeId);
    }

    private static Optional<Path> findStore(Mbr mbr, RecoveryRunner.Request request) throws IOException {
        if (request.store().isPresent()) {
            return request.store();
        }
        Path own = RecoveryStagingFolder.storePath(
                request.folder(), request.node().orElseGet(() -> resolveNodeId(mbr, request)));
        return FolderChunkStore.findIncarnation(own).map(_ -> own);
    }

    /**
     * Reads the copy of the cluster state in a store.
     *
     * @throws ApiException if the store has none for this cluster
     */
    static StateBackupFile readStateBackup(Path store, UnlockedMbr keys, RecoveryReport report) {
        List<String> unread = new ArrayList<>();
        Optional<StateBackupFile> stateBackup =
                StateBackupFile.read(store, keys.clusterKey().getPrivate(), unread::add);
        unread.forEach(report::addProblem);
        return stateBackup.orElseThrow(() -> ApiException.failed(
                unread.isEmpty()
                        ? "There is no copy of the cluster state in " + store + "."
                        : String.join(". ", unread) + ".",
                "Name the folder of a store of cluster %s: it has the files STORE and RECORD."
                        .formatted(keys.mbr().name())));
    }

    private static String resolveNodeId(Mbr mbr, RecoveryRunner.Request request) {
        Optional<String> named = request.node();
        List<NodeAddress> all = mbr.others("");
        if (request.host().isPresent()) {
            return (named.isEmpty() && all.size() == 1 ? Optional.of(all.getFirst()) : named.flatMap(mbr::node))
                    .orElseThrow(() -> ApiException.usage(
                            "The MBR lists " + MbrNodeBootstrap.describeNodes(all) + ".",
                            "Say which of them moves to this machine: --node ID."))
                    .id();
        }
        UnaryOperator<String> bindHost = named.isPresent() ? BindAddressChooser::bindHost : h -> h;
        List<String> here = all.stream()
                .filter(n -> named.map(n.id()::equals).orElse(true))
                .filter(n -> MbrNodeBootstrap.canBind(bindHost.apply(n.host())))
                .map(NodeAddress::id)
                .toList();
        if (here.size() > 1) {
            throw ApiException.usage(
                    "This machine has the addresses of nodes " + String.join(", ", here) + ".",
                    "Say which it is: --node ID.");
        }
        if (here.isEmpty()) {
            throw ApiException.usage(
                    "This machine has the address of no node%s; the MBR lists %s."
                            .formatted(named.map(id -> " " + id).orElse(""), MbrNodeBootstrap.describeNodes(all)),
                    "Give it the lost node's address, or point that node's host name at it; behind NAT, say --node ID. To move the node here instead: --node ID --host HOST.");
        }
        return here.getFirst();
    }

    void run(Consumer<String> confirm) throws IOException, ConfigException, InterruptedException {
        try (RecoveryStagingFolder staging = new RecoveryStagingFolder(request.folder(), nodeId);
                SurvivingNodeClient survivors = new SurvivingNodeClient(keys, nodeId, clock)) {
            requireNotInUse();
            RecoveryPlan plan = choosePlan(survivors);
            hostChange.ifPresent(to -> to.requirePossible(mbr));
            report.addResult(
                    "Node " + nodeId + " of cluster " + mbr.name() + " is recovered.",
                    Map.of(
                            "cluster",
                            mbr.name(),
                            "node",
                            nodeId,
                            "way",
                            plan.strategy().name()));
            if (vault.isPresent() && plan.strategy() != RecoveryPlan.Strategy.ALONE) {
                vault.get().skip();
                store = Optional.empty();
            }
            switch (plan.strategy()) {
                case JOIN -> joinActiveSite(staging, survivors, plan.peer().orElseThrow());
                case FAIL_OVER ->
                    joinActiveSite(
                            staging, survivors, failOver(survivors, plan.peer().orElseThrow(), confirm));
                case FOLLOW ->
                    followRecoveredNode(staging, survivors, plan.peer().orElseThrow());
                case ALONE -> recoverFromStore(staging, confirm);
            }
        }
    }

    /** Requires that no other process runs as this node or uses its store. */
    private void requireNotInUse() throws IOException {
        NodeAddress node = mbr.node(nodeId).orElseThrow();
        for (NodeAddress at :
                new HashSet<>(List.of(node, request.host().map(node::movedTo).orElse(node)))) {
            if (SurvivingNodeClient.isListening(at)) {
                throw RecoveryPlan.refusal(
                        nodeId,
                        "something listens at " + at.site(),
                        "Stop it. To try a recovery beside production: holdfast verify-mbr --help");
            }
        }
        if (store.isEmpty()) {
            return;
        }
        if (!node.roles().contains(NodeConfig.STORAGE_ROLE)) {
            throw RecoveryPlan.refusal(
                    nodeId, "it has no storage", "Bring the store to a node that has, and omit --store here.");
        }
        if (vault.isPresent()) {
            vault.get().requireOwnFolder();
            return;
        }
        Path own = ownStore();
        if (ClusterFolderLayout.isOccupied(own) && !Files.isSameFile(own, store.get())) {
            throw RecoveryPlan.refusal(
                    nodeId, own + " is not empty, and --store names another folder", "Move it away, or omit --store.");
        }
        FolderChunkStore.requireUnused(store.get());
    }

    private RecoveryPlan choosePlan(SurvivingNodeClient survivors) throws IOException {
        report.progress("Asking the other nodes of cluster " + mbr.name());
        peerDescriptions = survivors.describeRunning(mbr.others(nodeId));
        for (NodeDescription answer : peerDescriptions) {
            Optional<Mbr> newer = answer.epoch().isEmpty()
                    ? Optional.empty()
                    : survivors.readState(answer).materialize().mbr().filter(mbr::isOlderThan);
            if (newer.isPresent()) {
                requireListed(newer.get());
                mbr = newer.get();
                requireNotInUse();
                return choosePlan(survivors);
            }
        }
        RecoveryPlan plan = RecoveryPlan.of(mbr, nodeId, peerDescriptions, request.lostNodes());
        Optional<Epoch> running =
                plan.peer().flatMap(NodeDescription::epoch).filter(epoch -> epoch.compareTo(mbr.epoch()) < 0);
        if (running.isPresent()) {
            throw RecoveryPlan.refusal(
                    nodeId,
                    "the cluster had come to epoch %s, and the nodes that run know only %s"
                            .formatted(mbr.epoch(), running.get()),
                    "Stop them, recover from a store, and start them again afterwards.");
        }
        return plan;
    }

    private void requireListed(Mbr other) {
        // Compare only the host, so that an old MBR still works for a node that has moved away and
        // back.
        if (other.node(nodeId)
                .filter(node -> hostChange.isPresent()
                        || node.host().equals(mbr.node(nodeId).orElseThrow().host()))
                .isEmpty()) {
            throw RecoveryPlan.refusal(
                    nodeId,
                    "the cluster state to recover from lists " + MbrNodeBootstrap.describeNodes(other.others("")),
                    "Recover one of those. If the node has moved, add --node ID --host HOST.");
        }
    }

    // Recovery from running nodes

    /** Makes the candidate's site take over, and returns its leader. */
    private NodeDescription failOver(SurvivingNodeClient survivors, NodeDescription candidate, Consumer<String> confirm)
            throws IOException, InterruptedException {
        ClusterState state = survivors.readState(candidate).materialize();
        hostChange.ifPresent(to -> to.requirePossible(state));
        confirm.accept("No site is active. Site %s takes over first, and node %s joins it."
                .formatted(candidate.site().word(), nodeId));
        report.progress("Site " + candidate.site().word() + " takes over");
        var failover = new Requests.Failover(true, request.operator(), reason(), null);
        FailoverView done =
                newIssuer(state).callAsOperator(survivors.address(candidate), api -> api.failover(failover));
        report.addResult(
                "Site %s has taken over. What had not reached it: holdfast loss-ledger"
                        .formatted(candidate.site().word()),
                Map.of());
        for (int i = 0; i < MAX_LEADER_POLLS; i++) {
            peerDescriptions = survivors.describeRunning(
                    peerDescriptions.stream().map(survivors::address).toList());
            for (NodeDescription answer : peerDescriptions) {
                if (answer.leader() && answer.epoch().equals(Optional.of(Epoch.parse(done.epoch())))) {
                    return answer;
                }
            }
            Thread.sleep(LEADER_POLL_INTERVAL);
        }
        throw ApiException.unavailable(
                "Site %s has taken over, and no node of it leads; node %s is not recovered yet."
                        .formatted(candidate.site().word(), nodeId),
                "Repeat this command.");
    }

    private void joinActiveSite(RecoveryStagingFolder staging, SurvivingNodeClient survivors, NodeDescription leader)
            throws IOException, ConfigException, InterruptedException {
        if (hostChange.isPresent()) {
            ClusterState before = survivors.readState(leader).materialize();
            hostChange.get().record(before, newIssuer(before), survivors.address(leader));
        }
        LogTail active = survivors.readState(leader);
        ClusterState state = active.materialize();
        RecoveryCertIssuer issuer = newIssuer(state);
        report.addResult(summary("The cluster state of node " + leader.node(), state), counts(state));
        NodeConfig config = staging.write(keys, issuer.nodeIssuer(), state, settings());
        registerCredentials(issuer, state, survivors.address(leader));
        Optional<LogTail> left = stateBackup
                .filter(_ -> store.isPresent())
                .map(StateBackupFile::tail)
                .filter(own -> !own.lineage().equals(active.lineage()));
        LogTail standsIn = active;
        if (left.isPresent()) {
            // Treat it as a returning site: merge the backups that only its store has, and report
            // its changes.
            StateRollForward rollForward = rollForward(left.get());
            if (rebuildCatalog(
                    config, left.get().materialize(), Duration.ofNanos(Long.MAX_VALUE), rollForward::addBackup)) {
                standsIn = rollForward.tail();
                PostRecoveryFailover.saveTail(config.data(), standsIn);
            } else {
                report.addProblem(
                        "The store is incomplete, so the cluster state in it is not merged: changes that only this site had are not reported.");
            }
        } else if (store.isPresent()) {
            var _ = rebuildCatalog(config, state, VERIFY_TIMEOUT, CatalogRebuild.SKIP_RUNNING);
        }
        writeRoleAndPromise(config, SiteRole.FENCED, standsIn, highestPromise());
        report.addResult("It joins as a new member; what it lacks comes from the others once it runs.", Map.of());
        int unsure = (int) state.unprotectedPieces().stream()
                .filter(job -> job.epoch().site() == site)
                .count();
        if (unsure > 0 && store.isEmpty() && config.hasRole(NodeConfig.STORAGE_ROLE)) {
            report.addProblem(unsure
                    + " backups of this site were not known to be at the other one."
                    + " Where they are lost, SYNC waits for them."
                    + " To give them up once this node runs:"
                    + " holdfast storage failover DEVICE --force;"
                    + " then: holdfast storage failback DEVICE");
        }
        installFoldersAndReport(staging, Optional.of(issuer), state);
    }

    /** Writes the operator and the revocation to the running cluster. Either write may be refused while a site is down. */
    private void registerCredentials(RecoveryCertIssuer issuer, ClusterState state, NodeAddress leader) {
        RevocationResource revocation = issuer.revocation();
        try {
            var revoke = new CertificateApi.Revoke(revocation.signed(), revocation.who(), revocation.reason());
            var _ = issuer.callAsOperator(leader, api -> api.revoke(revoke));
        } catch (ApiException e) {
            report.addProblem(
                    "The lost machine's certificates may still be valid; never start it again. " + e.getMessage());
        }
        try {
            ResourceView operator = ResourceView.of(issuer.operatorResource(state, newId()), StateCommand.ANY_VERSION);
            var _ = issuer.callAsOperator(leader, api -> api.putResource(operator));
        } catch (ApiException e) {
            report.addProblem("Operator %s can work, and may not be listed in the cluster state. %s"
                    .formatted(request.operator(), e.getMessage()));
        }
    }

    // Recovery from a store

    private void recoverFromStore(RecoveryStagingFolder staging, Consumer<String> confirm)
            throws IOException, ConfigException, InterruptedException {
        StateBackupFile from = stateBackup.orElseThrow(() -> RecoveryPlan.refusal(
                nodeId,
                "no site answers with a majority of its nodes, and there is no store at " + ownStore(),
                "Mount one there, or name one with --store; or start the other nodes."));
        StateRollForward rollForward = rollForward(from.tail());
        hostChange.ifPresent(to -> to.record(rollForward));
        ClusterState state = rollForward.state();
        RecoveryCertIssuer.requireCurrentCa(keys, state, clock);
        requireListed(state.mbr().orElseThrow());
        if (state.mbr().flatMap(Mbr::leaving).equals(Optional.of(site))) {
            throw RecoveryPlan.refusal(
                    nodeId,
                    "its site was being removed, and can no longer take over",
                    "Recover node l1 from this store, on a machine that has that one's address.");
        }
        if (vault.isPresent()) {
            vault.get().requireSpace();
        }
        confirm.accept(
                "No site answers with a majority of its nodes. Node %s continues from the cluster state as it was at %s. A site that is running but unreachable from here will be fenced."
                        .formatted(nodeId, from.written()));
        report.addResult(summary("The cluster state of " + from.written(), state), counts(state));
        RecoveryCertIssuer issuer = newIssuer(state);
        NodeConfig config = staging.write(keys, issuer.nodeIssuer(), state, settings());
        var _ = rebuildCatalog(config, state, VERIFY_TIMEOUT, rollForward::addBackup);
        ofVault.ifPresent(backups -> rollForward.loseBothSites(backups.absentJobs()));
        rollForward.apply(
                new StateCommand.PutResource(issuer.operatorResource(state, newId()), StateCommand.ANY_VERSION));
        rollForward.apply(
                new StateCommand.PutResource(issuer.revocation().toResource(newId()), StateCommand.MUST_NOT_EXIST));
        Epoch promise = RecoveryPlan.leapEpoch(
                Collections.max(List.of(
                        highestPromise(), from.promise(), request.aboveEpoch().orElse(from.promise()))),
                site,
                random);
        // Save the promise in the store first, so that a later recovery from it picks a higher
        // epoch.
        var _ = new StateBackupFile(from.node(), from.written(), promise, from.settings(), from.tail())
                .write(store.orElseThrow(), keys.clusterKey().getPrivate(), random);
        initStandby(config, rollForward.tail(), promise);
        PostRecoveryFailover.writeOrder(config.data(), promise, request.operator(), reason());
        Instant until = clock.instant().plus(config.collection().undelete()).truncatedTo(ChronoUnit.SECONDS);
        report.addResult(
                "It takes over above epoch %s once it runs. Holds, revocations and other changes made after %s are missing: make them again. Nothing expires before %s."
                        .formatted(promise, from.written(), until),
                Map.of(
                        "recordOf",
                        from.written().toString(),
                        "promise",
                        promise.toString(),
                        "nothingExpiresBefore",
                        until.toString()));
        installFoldersAndReport(staging, Optional.of(issuer), state);
        if (vault.isPresent()) {
            vault.get().finish();
            ofVault.ifPresent(VaultBackups::reportWriteOff);
        }
        if (hostChange.isPresent() && mbr.has(Site.DR)) {
            report.addNextStep("site "
                    + site.peer().word()
                    + " may not know the new address. Once this node is active, take its mbr.json there:"
                    + " recover with it; or stop the node that has survived, and replace its mbr.json");
        }
        if (mbr.nodes(site).size() > 1) {
            report.addNextStep(
                    "it waits for a majority of its site. Start the other nodes; on each that is lost: holdfast recover --mbr FILE");
        }
    }

    private void followRecoveredNode(
            RecoveryStagingFolder staging, SurvivingNodeClient survivors, NodeDescription first)
            throws IOException, ConfigException, InterruptedException {
        LogTail tail = survivors.readState(first);
        ClusterState state = tail.materialize();
        if (first.promise().orElseThrow().n() < state.epoch().n() + RecoveryPlan.MIN_EPOCH_LEAP) {
            throw RecoveryPlan.refusal(
                    nodeId, "node " + first.node() + " is in the middle of a failover", "Repeat it in a minute.");
        }
        NodeConfig config = staging.write(keys, newIssuer(state).nodeIssuer(), state, settings());
        if (store.isPresent()) {
            var _ = rebuildCatalog(config, state, VERIFY_TIMEOUT, CatalogRebuild.SKIP_RUNNING);
        }
        initStandby(config, tail, highestPromise());
        report.addResult(
                summary("The cluster state that node " + first.node() + " has recovered", state), counts(state));
        installFoldersAndReport(staging, Optional.empty(), state);
    }

    /** Sets the node up as a standby member whose state a failover may use. */
    private static void initStandby(NodeConfig config, LogTail tail, Epoch promise) throws IOException {
        Path raft = config.data().resolve("raft");
        var _ = RaftStorageIncarnation.readOrCreate(raft, UUID::randomUUID);
        PromotionEligibilityTracker.of(raft).admit();
        PostRecoveryFailover.saveTail(config.data(), tail);
        writeRoleAndPromise(config, SiteRole.STANDBY, tail, promise);
    }

    // Shared steps

    private static void writeRoleAndPromise(NodeConfig config, SiteRole role, LogTail tail, Epoch promise)
            throws IOException {
        Epoch epoch = tail.materialize().epoch();
        new SiteRoleFile(role, epoch, tail.lineage()).write(config.roleFile());
        EpochGuard.create(config.data().resolve("promise"), Collections.max(List.of(promise, epoch)));
    }

    /** Copies a vault, or fetches a bucket's store, into the node's own folder. */
    private void bringStore(ClusterState state) throws IOException, InterruptedException {
        if (vault.isPresent()) {
            ofVault = Optional.of(new VaultBackups(
                    store.orElseThrow(), state, stateBackup.orElseThrow().written(), report));
            vault.get().run(ofVault.get());
            store = Optional.of(ownStore());
        } else if (request.bucket().isPresent()) {
            var _ = request.bucket().get().fetchInto(ownStore());
            store = Optional.of(ownStore());
        }
    }

    /** Rebuilds the catalog from the store, and returns {@link CatalogRebuild#hasAllExpectedBackups}. */
    private boolean rebuildCatalog(
            NodeConfig config, ClusterState state, Duration timeoutPerClient, CatalogRebuild.Visitor visitor)
            throws IOException, ConfigException, InterruptedException {
        bringStore(state);
        Path folder = store.orElseThrow();
        report.progress("Reading the indexes of " + folder);
        try (StoreReader reader = new StoreReader(folder);
                CatalogDatabase catalog = CatalogDatabase.open(CatalogLocation.databaseConfig(config))) {
            new NodeStoreBinding(config)
                    .bind(FolderChunkStore.findIncarnation(folder).orElseThrow());
            CatalogRebuild rebuild = new CatalogRebuild(reader, config.node(), state, report)
                    .withVerifyTimeout(timeoutPerClient)
                    .withVault(ofVault);
            rebuild.rebuildInto(catalog, CatalogRebuild.rowFilter(config, state), visitor);
            return rebuild.hasAllExpectedBackups();
        }
    }

    private void installFoldersAndReport(
            RecoveryStagingFolder staging, Optional<RecoveryCertIssuer> issuer, ClusterState state) throws IOException {
        Optional<Path> context =
                issuer.isEmpty() ? Optional.empty() : Optional.of(writeOperatorFolder(issuer.get(), state));
        Path config = staging.finish(store);
        report.addResult("Its folder is " + config.getParent() + ".", Map.of("config", config.toString()));
        report.addNextStep("holdfast server --config " + config);
        context.ifPresent(file -> {
            report.addResult(
                    "Operator " + request.operator() + " has the folder " + file.getParent() + ".",
                    Map.of("context", file.toString()));
            report.addNextStep("holdfast status --context " + file);
        });
        hostChange.ifPresent(to -> to.report(state));
        // Alert secrets were sealed for the node's lost key.
        StateResources.all(state, Resource.Type.ALERT)
                .filter(alert -> AlertResource.of(alert).needsSecret())
                .forEach(alert -> report.addNextStep("this node cannot send an alert without its secret: "
                        + AlertSecretCipher.setSecretCommand(alert.name())));
    }

    /** Writes a new operator folder, next to any that has survived, and returns its context file. */
    private Path writeOperatorFolder(RecoveryCertIssuer issuer, ClusterState state) throws IOException {
        Path folder = request.folder().resolve("operator");
        for (int n = 2; ClusterFolderLayout.isOccupied(folder); n++) {
            folder = request.folder().resolve("operator-" + n);
        }
        return keys.writeOperatorFolder(
                folder,
                state.mbr().orElseThrow(),
                request.operator(),
                issuer.credentials(),
                unlockDomains(keys, state, report));
    }

    /** Unlocks the keys of each dedup domain, and reports those that the passphrase does not open. */
    static Map<UUID, UnlockedDomainKeys> unlockDomains(UnlockedMbr keys, ClusterState state, RecoveryReport report) {
        Map<UUID, UnlockedDomainKeys> opened = new HashMap<>();
        for (VersionedResource resource : state.resources(Resource.Type.DOMAIN_KEY)) {
            DomainKeyResource key = DomainKeyResource.of(resource.resource());
            try {
                opened.put(key.domain(), keys.openDomain(key));
            } catch (WrongPassphrase | IOException e) {
                report.addProblem(
                        "This passphrase does not open key %s: its backups need their own clients' agents, or its own passphrase."
                                .formatted(key.name()));
            }
        }
        return opened;
    }

    static String summary(String label, ClusterState state) {
        Map<String, Integer> counts = counts(state);
        return "%s, epoch %s, has %s among %s, %s and %s."
                .formatted(
                        label,
                        state.epoch(),
                        Counts.of(counts.getOrDefault("clients", 0), "client"),
                        Counts.of(counts.getOrDefault("resources", 0), "resource"),
                        Counts.of(counts.getOrDefault("holds", 0), "hold"),
                        Counts.of(counts.getOrDefault("revocations", 0), "revocation"));
    }

    static Map<String, Integer> counts(ClusterState state) {
        return Map.of(
                "clients",
                state.resources(Resource.Type.CLIENT).size(),
                "resources",
                state.resources().size(),
                "holds",
                state.holds().size(),
                "revocations",
                state.resources(Resource.Type.REVOCATION).size());
    }

    private RecoveryCertIssuer newIssuer(ClusterState state) throws IOException {
        Set<String> lost = new TreeSet<>(request.lostNodes());
        lost.add(nodeId);
        return new RecoveryCertIssuer(keys, state, request.operator(), lost, clock);
    }

    private StateRollForward rollForward(LogTail tail) {
        return new StateRollForward(tail, clock.instant(), this::newId, report::addProblem);
    }

    private Epoch highestPromise() {
        return peerDescriptions.stream()
                .flatMap(answer -> answer.promise().stream())
                .reduce(mbr.epoch(), BinaryOperator.maxBy(Epoch::compareTo));
    }

    private String settings() {
        return stateBackup.map(StateBackupFile::settings).orElse("");
    }

    private String reason() {
        return "recovery of node %s%s".formatted(nodeId, request.reason().isEmpty() ? "" : ": " + request.reason());
    }

    private UUID newId() {
        return Uuid7.of(clock.millis(), random);
    }
}
