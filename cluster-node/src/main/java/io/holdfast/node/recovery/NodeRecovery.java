package io.holdfast.node.recovery;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.folder.StoreReader;
import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.RecoveryReport;
import io.holdfast.node.cli.RecoveryRunner;
import io.holdfast.node.config.MbrNodeBootstrap;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.init.AlertSecretCipher;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.UnlockedDomainKeys;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.node.site.PostRecoveryFailover;
import io.holdfast.node.stores.CatalogLocation;
import io.holdfast.node.stores.CatalogRowBuilder;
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

/** Executes a {@link RecoveryPlan}: inspects, asks the user, and writes the folders of a node and an operator. Single use. */
final class NodeRecovery {
    /** Time limit for verifying one client's backups, unless a merge depends on the result. */
    private static final Duration BRIEF = Duration.ofMinutes(2);

    private static final Duration LOOK = Duration.ofMillis(500);
    private static final int LOOKS = 60;

    private final UnlockedMbr keys;
    private final RecoveryRunner.Request wish;
    private final RecoveryReport findings;
    private final InstantSource clock;
    private final SecureRandom random;
    private final Optional<Path> store;
    private final Optional<StateBackupFile> copy;
    private final String self;
    private final Site site;
    private final Optional<HostChange> move;

    /** The newest MBR seen so far. The supplied file may be years old. */
    private Mbr mbr;

    private List<NodeDescription> answers = List.of();

    NodeRecovery(
            UnlockedMbr keys,
            RecoveryRunner.Request wish,
            RecoveryReport findings,
            InstantSource clock,
            SecureRandom random)
            throws IOException {
        this.keys = keys;
        this.wish = wish;
        this.findings = findings;
        this.clock = clock;
        this.random = random;
        this.store = store(keys.mbr(), wish);
        this.copy =
                store.isEmpty()
                        ? Optional.empty()
                        : Optional.of(copyIn(store.get(), keys, findings));
        this.mbr =
                copy.flatMap(c -> c.tail().materialize().mbr())
                        .filter(m -> !m.isOlderThan(keys.mbr()))
                        .orElse(keys.mbr());
        this.self = self(mbr, wish);
        this.move = wish.host().map(host -> new HostChange(self, host, findings));
        this.site = mbr.siteOf(self).orElseThrow();
    }

    private static Optional<Path> store(Mbr mbr, RecoveryRunner.Request wish) throws IOException {
        if (wish.store().isPresent()) {
            return wish.store();
        }
        Path own =
                RecoveryStagingFolder.store(
                        wish.folder(), wish.node().orElseGet(() -> self(mbr, wish)));
        return FolderChunkStore.findIncarnation(own).map(_ -> own);
    }

    /**
     * Reads the copy of the cluster state in a store.
     *
     * @throws ApiException if the store has none for this cluster
     */
    static StateBackupFile copyIn(Path store, UnlockedMbr keys, RecoveryReport findings) {
        List<String> unread = new ArrayList<>();
        Optional<StateBackupFile> copy =
                StateBackupFile.read(store, keys.clusterKey().getPrivate(), unread::add);
        unread.forEach(findings::problem);
        return copy.orElseThrow(() ->
                new ApiException(
                        ApiException.Kind.FAILED,
                        unread.isEmpty()
                                ? "There is no copy of the cluster state in " + store + "."
                                : String.join(". ", unread) + ".",
                        "Name the folder of a store of cluster "
                                + keys.mbr().name()
                                + ": it has the files STORE and RECORD."));
    }

    private static String self(Mbr mbr, RecoveryRunner.Request wish) {
        Optional<String> named = wish.node();
        List<NodeAddress> all = mbr.others("");
        if (wish.host().isPresent()) {
            return (named.isEmpty() && all.size() == 1
                            ? Optional.of(all.getFirst())
                            : named.flatMap(mbr::node))
                    .orElseThrow(() ->
                            new ApiException(
                                    ApiException.Kind.USAGE,
                                    "The MBR lists " + MbrNodeBootstrap.shown(all) + ".",
                                    "Say which of them moves to this machine: --node ID."))
                    .id();
        }
        List<String> here =
                all.stream()
                        .filter(n ->
                                named.map(n.id()::equals).orElse(true)
                                        && MbrNodeBootstrap.canBind(
                                                named.isPresent()
                                                        ? BindAddressChooser.host(n.host())
                                                        : n.host()))
                        .map(NodeAddress::id)
                        .toList();
        if (here.size() > 1) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "This machine has the addresses of nodes " + String.join(", ", here) + ".",
                    "Say which it is: --node ID.");
        }
        if (here.isEmpty()) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "This machine has the address of no node"
                            + named.map(id -> " " + id).orElse("")
                            + "; the MBR lists "
                            + MbrNodeBootstrap.shown(all)
                            + ".",
                    "Give it the lost node's address, or point that node's host name at it; behind NAT, say --node ID. To move the node here instead: --node ID --host HOST.");
        }
        return here.getFirst();
    }

    void run(Consumer<String> confirm) throws IOException, ConfigException, InterruptedException {
        try (RecoveryStagingFolder home = new RecoveryStagingFolder(wish.folder(), self);
                SurvivingNodeClient others = new SurvivingNodeClient(keys, self, clock)) {
            requireFree();
            RecoveryPlan plan = look(others);
            move.ifPresent(to -> to.requirePossible(mbr, answers));
            findings.say(
                    "Node " + self + " of cluster " + mbr.name() + " is recovered.",
                    Map.of("cluster", mbr.name(), "node", self, "way", plan.way().name()));
            switch (plan.way()) {
                case JOIN -> join(home, others, plan.with().orElseThrow());
                case FAIL_OVER ->
                        join(home, others, failOver(others, plan.with().orElseThrow(), confirm));
                case FOLLOW -> follow(home, others, plan.with().orElseThrow());
                case ALONE -> alone(home, confirm);
            }
        }
    }

    /** Requires that no other process runs as this node or uses its store. */
    private void requireFree() throws IOException {
        NodeAddress node = mbr.node(self).orElseThrow();
        for (NodeAddress at :
                new HashSet<>(List.of(node, wish.host().map(node::movedTo).orElse(node)))) {
            if (SurvivingNodeClient.listens(at)) {
                throw RecoveryPlan.refused(
                        self,
                        "something listens at " + at.site(),
                        "Stop it. To try a recovery beside production: holdfast verify-mbr --help");
            }
        }
        if (store.isEmpty()) {
            return;
        }
        if (!node.roles().contains(NodeConfig.STORAGE)) {
            throw RecoveryPlan.refused(
                    self,
                    "it has no storage",
                    "Bring the store to a node that has, and omit --store here.");
        }
        Path own = RecoveryStagingFolder.store(wish.folder(), self);
        if (ClusterFolderLayout.isOccupied(own) && !Files.isSameFile(own, store.get())) {
            throw RecoveryPlan.refused(
                    self,
                    own + " is not empty, and --store names another folder",
                    "Move it away, or omit --store.");
        }
        FolderChunkStore.requireUnused(store.get());
    }

    private RecoveryPlan look(SurvivingNodeClient others) throws IOException {
        findings.progress("Asking the other nodes of cluster " + mbr.name());
        answers = others.ask(mbr.others(self));
        for (NodeDescription answer : answers) {
            Optional<Mbr> newer =
                    answer.epoch().isEmpty()
                            ? Optional.empty()
                            : others.record(answer).materialize().mbr().filter(mbr::isOlderThan);
            if (newer.isPresent()) {
                requireListed(newer.get());
                mbr = newer.get();
                requireFree();
                return look(others);
            }
        }
        RecoveryPlan plan = RecoveryPlan.of(mbr, self, answers, wish.lost());
        Optional<Epoch> running =
                plan.with()
                        .flatMap(NodeDescription::epoch)
                        .filter(epoch -> epoch.compareTo(mbr.epoch()) < 0);
        if (running.isPresent()) {
            throw RecoveryPlan.refused(
                    self,
                    "the cluster had come to epoch "
                            + mbr.epoch()
                            + ", and the nodes that run know only "
                            + running.get(),
                    "Stop them, recover from a store, and start them again afterwards.");
        }
        return plan;
    }

    private void requireListed(Mbr other) {
        // Compare only the host, so that an old MBR still works for a node that has moved away and
        // back.
        if (other.node(self)
                .filter(node ->
                        move.isPresent() || node.host().equals(mbr.node(self).orElseThrow().host()))
                .isEmpty()) {
            throw RecoveryPlan.refused(
                    self,
                    "the cluster state to recover from lists "
                            + MbrNodeBootstrap.shown(other.others("")),
                    "Recover one of those. If the node has moved, add --node ID --host HOST.");
        }
    }

    // Recovery from running nodes

    /** Makes the candidate's site take over, and returns its leader. */
    private NodeDescription failOver(
            SurvivingNodeClient others, NodeDescription taker, Consumer<String> confirm)
            throws IOException, InterruptedException {
        ClusterState state = others.record(taker).materialize();
        move.ifPresent(to -> to.requirePossible(state));
        confirm.accept(
                "No site is active. Site "
                        + taker.site().word()
                        + " takes over first, and node "
                        + self
                        + " joins it.");
        findings.progress("Site " + taker.site().word() + " takes over");
        FailoverView done =
                newKeys(state)
                        .ask(
                                others.address(taker),
                                api ->
                                        api.failover(
                                                new Requests.Failover(
                                                        true, wish.operator(), reason(), null)));
        findings.say(
                "Site "
                        + taker.site().word()
                        + " has taken over. What had not reached it: holdfast loss-ledger",
                Map.of());
        for (int i = 0; i < LOOKS; i++) {
            answers = others.ask(answers.stream().map(others::address).toList());
            for (NodeDescription answer : answers) {
                if (answer.leader()
                        && answer.epoch().equals(Optional.of(Epoch.parse(done.epoch())))) {
                    return answer;
                }
            }
            Thread.sleep(LOOK);
        }
        throw new ApiException(
                ApiException.Kind.UNAVAILABLE,
                "Site "
                        + taker.site().word()
                        + " has taken over, and no node of it leads; node "
                        + self
                        + " is not recovered yet.",
                "Repeat this command.");
    }

    private void join(
            RecoveryStagingFolder home, SurvivingNodeClient others, NodeDescription leader)
            throws IOException, ConfigException {
        if (move.isPresent()) {
            ClusterState before = others.record(leader).materialize();
            move.get().record(before, newKeys(before), others.address(leader));
        }
        LogTail active = others.record(leader);
        ClusterState state = active.materialize();
        RecoveryCertIssuer made = newKeys(state);
        findings.say(summary("The cluster state of node " + leader.node(), state), counts(state));
        NodeConfig config = home.write(keys, made.enrolment(), state, settings());
        enter(made, state, others.address(leader));
        Optional<LogTail> left =
                copy.map(StateBackupFile::tail)
                        .filter(own -> !own.lineage().equals(active.lineage()));
        LogTail standsIn = active;
        if (left.isPresent()) {
            // Treat it as a returning site: merge the backups that only its store has, and report
            // its changes.
            StateRollForward amendment = amendment(left.get());
            if (rebuild(
                    config,
                    left.get().materialize(),
                    Duration.ofNanos(Long.MAX_VALUE),
                    amendment::takes)) {
                standsIn = amendment.tail();
                PostRecoveryFailover.keep(config.data(), standsIn);
            } else {
                findings.problem(
                        "The store is incomplete, so the cluster state in it is not merged: changes that only this site had are not reported.");
            }
        } else if (store.isPresent()) {
            var _ =
                    rebuild(
                            config,
                            state,
                            BRIEF,
                            found -> found.kind() != CatalogRowBuilder.Kind.RUNNING);
        }
        stand(config, "FENCED", standsIn, highest());
        findings.say(
                "It joins as a new member; what it lacks comes from the others once it runs.",
                Map.of());
        int unsure =
                (int)
                        state.unprotectedPieces().stream()
                                .filter(job -> job.epoch().site() == site)
                                .count();
        if (unsure > 0 && store.isEmpty() && config.is(NodeConfig.STORAGE)) {
            findings.problem(
                    unsure
                            + " backups of this site were not known to be at the other one."
                            + " Where they are lost, SYNC waits for them."
                            + " To give them up once this node runs:"
                            + " holdfast storage failover DEVICE --force;"
                            + " then: holdfast storage failback DEVICE");
        }
        finish(home, Optional.of(made), state);
    }

    /** Writes the operator and the revocation to the running cluster. Either write may be refused while a site is down. */
    private void enter(RecoveryCertIssuer made, ClusterState state, NodeAddress leader) {
        RevocationResource revocation = made.revocation();
        try {
            var _ =
                    made.ask(
                            leader,
                            api ->
                                    api.revoke(
                                            new CertificateApi.Revoke(
                                                    revocation.signed(),
                                                    revocation.who(),
                                                    revocation.reason())));
        } catch (ApiException e) {
            findings.problem(
                    "The lost machine's certificates may still be valid; never start it again. "
                            + e.getMessage());
        }
        try {
            var _ =
                    made.ask(
                            leader,
                            api ->
                                    api.putResource(
                                            ResourceView.of(
                                                    made.listed(state, id()),
                                                    StateCommand.ANY_VERSION)));
        } catch (ApiException e) {
            findings.problem(
                    "Operator "
                            + wish.operator()
                            + " can work, and may not be listed in the cluster state. "
                            + e.getMessage());
        }
    }

    // Recovery from a store

    private void alone(RecoveryStagingFolder home, Consumer<String> confirm)
            throws IOException, ConfigException {
        StateBackupFile from =
                copy.orElseThrow(() ->
                        RecoveryPlan.refused(
                                self,
                                "no site answers with a majority of its nodes, and there is no store at "
                                        + RecoveryStagingFolder.store(wish.folder(), self),
                                "Mount one there, or name one with --store; or start the other nodes."));
        StateRollForward amendment = amendment(from.tail());
        move.ifPresent(to -> to.record(amendment));
        ClusterState state = amendment.state();
        RecoveryCertIssuer.requireCurrentCa(keys, state, clock);
        requireListed(state.mbr().orElseThrow());
        if (state.mbr().flatMap(Mbr::leaving).equals(Optional.of(site))) {
            throw RecoveryPlan.refused(
                    self,
                    "its site was being removed, and can no longer take over",
                    "Recover node l1 from this store, on a machine that has that one's address.");
        }
        confirm.accept(
                "No site answers with a majority of its nodes. Node "
                        + self
                        + " continues from the cluster state as it was at "
                        + from.written()
                        + ". A site that is running but unreachable from here will be fenced.");
        findings.say(summary("The cluster state of " + from.written(), state), counts(state));
        RecoveryCertIssuer made = newKeys(state);
        NodeConfig config = home.write(keys, made.enrolment(), state, settings());
        var _ = rebuild(config, state, BRIEF, amendment::takes);
        amendment.apply(
                new StateCommand.PutResource(made.listed(state, id()), StateCommand.ANY_VERSION));
        amendment.apply(
                new StateCommand.PutResource(made.revocation().toResource(id()), StateCommand.NEW));
        Epoch promise =
                RecoveryPlan.leap(
                        Collections.max(
                                List.of(
                                        highest(),
                                        from.promise(),
                                        wish.above().orElse(from.promise()))),
                        site,
                        random);
        // Save the promise in the store first, so that a later recovery from it picks a higher
        // epoch.
        var _ =
                new StateBackupFile(
                                from.node(), from.written(), promise, from.settings(), from.tail())
                        .write(store.orElseThrow(), keys.clusterKey().getPrivate(), random);
        standBy(config, amendment.tail(), promise);
        PostRecoveryFailover.order(config.data(), promise, wish.operator(), reason());
        Instant until =
                clock.instant()
                        .plus(config.collection().undelete())
                        .truncatedTo(ChronoUnit.SECONDS);
        findings.say(
                "It takes over above epoch "
                        + promise
                        + " once it runs. Holds, revocations and other changes made after "
                        + from.written()
                        + " are missing: make them again. Nothing expires before "
                        + until
                        + ".",
                Map.of(
                        "recordOf",
                        from.written().toString(),
                        "promise",
                        promise.toString(),
                        "nothingExpiresBefore",
                        until.toString()));
        finish(home, Optional.of(made), state);
        if (move.isPresent() && mbr.has(Site.DR)) {
            findings.next(
                    "site "
                            + site.peer().word()
                            + " may not know the new address. Once this node is active, take its mbr.json there:"
                            + " recover with it; or stop the node that has survived, and replace its mbr.json");
        }
        if (mbr.nodes(site).size() > 1) {
            findings.next(
                    "it waits for a majority of its site. Start the other nodes; on each that is lost: holdfast recover --mbr FILE");
        }
    }

    private void follow(
            RecoveryStagingFolder home, SurvivingNodeClient others, NodeDescription first)
            throws IOException, ConfigException {
        LogTail tail = others.record(first);
        ClusterState state = tail.materialize();
        if (first.promise().orElseThrow().n() < state.epoch().n() + RecoveryPlan.LEAP) {
            throw RecoveryPlan.refused(
                    self,
                    "node " + first.node() + " is in the middle of a failover",
                    "Repeat it in a minute.");
        }
        NodeConfig config = home.write(keys, newKeys(state).enrolment(), state, settings());
        if (store.isPresent()) {
            var _ =
                    rebuild(
                            config,
                            state,
                            BRIEF,
                            found -> found.kind() != CatalogRowBuilder.Kind.RUNNING);
        }
        standBy(config, tail, highest());
        findings.say(
                summary("The cluster state that node " + first.node() + " has recovered", state),
                counts(state));
        finish(home, Optional.empty(), state);
    }

    /** Sets the node up as a standby member whose state a failover may use. */
    private static void standBy(NodeConfig config, LogTail tail, Epoch promise) throws IOException {
        Path raft = config.data().resolve("raft");
        var _ = RaftStorageIncarnation.readOrCreate(raft, UUID::randomUUID);
        PromotionEligibilityTracker.of(raft).admit();
        PostRecoveryFailover.keep(config.data(), tail);
        stand(config, "STANDBY", tail, promise);
    }

    // Shared steps

    private static void stand(NodeConfig config, String role, LogTail tail, Epoch promise)
            throws IOException {
        Epoch epoch = tail.materialize().epoch();
        new SiteRoleFile(role, epoch, tail.lineage()).write(config.roleFile());
        EpochGuard.create(
                config.data().resolve("promise"), Collections.max(List.of(promise, epoch)));
    }

    /** Rebuilds the catalog from the store, and returns {@link CatalogRebuild#hasAllExpectedBackups}. */
    private boolean rebuild(
            NodeConfig config,
            ClusterState state,
            Duration eachClient,
            CatalogRebuild.Visitor visitor)
            throws IOException, ConfigException {
        Path folder = store.orElseThrow();
        findings.progress("Reading the indexes of " + folder);
        try (StoreReader reader = new StoreReader(folder);
                CatalogDatabase catalog = CatalogDatabase.open(CatalogLocation.database(config))) {
            new NodeStoreBinding(config)
                    .remember(FolderChunkStore.findIncarnation(folder).orElseThrow());
            CatalogRebuild rebuild =
                    new CatalogRebuild(reader, config.node(), state, findings)
                            .provingEachClientFor(eachClient);
            rebuild.into(catalog, CatalogRebuild.rowsOf(config, state), visitor);
            return rebuild.hasAllAwaited();
        }
    }

    private void finish(
            RecoveryStagingFolder home, Optional<RecoveryCertIssuer> made, ClusterState state)
            throws IOException {
        Optional<Path> context =
                made.isEmpty() ? Optional.empty() : Optional.of(operator(made.get(), state));
        Path config = home.finish(store);
        findings.say(
                "Its folder is " + config.getParent() + ".", Map.of("config", config.toString()));
        findings.next("holdfast server --config " + config);
        context.ifPresent(file -> {
            findings.say(
                    "Operator " + wish.operator() + " has the folder " + file.getParent() + ".",
                    Map.of("context", file.toString()));
            findings.next("holdfast status --context " + file);
        });
        move.ifPresent(to -> to.report(state));
        // Alert secrets were sealed for the node's lost key.
        state.resources(Resource.Type.ALERT).stream()
                .map(VersionedResource::resource)
                .filter(alert -> AlertResource.of(alert).needsSecret())
                .forEach(alert ->
                        findings.next(
                                "this node cannot send an alert without its secret: "
                                        + AlertSecretCipher.advice(alert.name())));
    }

    /** Writes a new operator folder, next to any that has survived, and returns its context file. */
    private Path operator(RecoveryCertIssuer made, ClusterState state) throws IOException {
        Path folder = wish.folder().resolve("operator");
        for (int n = 2; ClusterFolderLayout.isOccupied(folder); n++) {
            folder = wish.folder().resolve("operator-" + n);
        }
        return keys.writeOperator(
                folder,
                state.mbr().orElseThrow(),
                wish.operator(),
                made.credentials(),
                domains(keys, state, findings));
    }

    /** Unlocks the keys of each dedup domain, and reports those that the passphrase does not open. */
    static Map<UUID, UnlockedDomainKeys> domains(
            UnlockedMbr keys, ClusterState state, RecoveryReport findings) {
        Map<UUID, UnlockedDomainKeys> opened = new HashMap<>();
        for (VersionedResource resource : state.resources(Resource.Type.DOMAIN_KEY)) {
            DomainKeyResource key = DomainKeyResource.of(resource.resource());
            try {
                opened.put(key.domain(), keys.open(key));
            } catch (WrongPassphrase | IOException e) {
                findings.problem(
                        "This passphrase does not open key "
                                + key.name()
                                + ": its backups need their own clients' agents, or its own passphrase.");
            }
        }
        return opened;
    }

    static String summary(String which, ClusterState state) {
        Map<String, Integer> counts = counts(state);
        return "%s, epoch %s, has %s among %s, %s and %s."
                .formatted(
                        which,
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

    private RecoveryCertIssuer newKeys(ClusterState state) throws IOException {
        Set<String> lost = new TreeSet<>(wish.lost());
        lost.add(self);
        return new RecoveryCertIssuer(keys, state, wish.operator(), lost, clock);
    }

    private StateRollForward amendment(LogTail tail) {
        return new StateRollForward(tail, clock.instant(), this::id, findings::problem);
    }

    private Epoch highest() {
        return answers.stream()
                .flatMap(answer -> answer.promise().stream())
                .reduce(mbr.epoch(), BinaryOperator.maxBy(Epoch::compareTo));
    }

    private String settings() {
        return copy.map(StateBackupFile::settings).orElse("");
    }

    private String reason() {
        return "recovery of node " + self + (wish.reason().isEmpty() ? "" : ": " + wish.reason());
    }

    private UUID id() {
        return Uuid7.of(clock.millis(), random);
    }
}
