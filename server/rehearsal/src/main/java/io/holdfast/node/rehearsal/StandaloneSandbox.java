package io.holdfast.node.rehearsal;

import io.holdfast.modeswitch.SiteStateMachineConfig;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftSettings;
import io.holdfast.replication.raft.RaftStorageIncarnation;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.NodeAddress;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/** A sandbox that needs no running node: an epoch promise, a Raft server on loopback, and a supplied cluster state. */
public final class StandaloneSandbox {
    private static final String HOST = "127.0.0.1";

    private StandaloneSandbox() {}

    /**
     * Runs a failover from the given cluster state, and commits a write.
     *
     * @param folder holds the sandbox's files; the caller removes it
     * @param promise the epoch to exceed; its site becomes active
     * @param tls an identity with role {@code rehearsal}, named after a node of that site
     * @return the sandbox's epoch
     * @throws IOException for an error that a recovered node would also hit
     */
    public static Epoch takeOver(
            Path folder, LogTail tail, Epoch promise, TlsMaterial tls, InstantSource clock, RandomGenerator random)
            throws IOException, InterruptedException {
        String node = tls.identity().id();
        Path raftFolder = folder.resolve("raft");
        AtomicReference<String> broken = new AtomicReference<>("");
        ClusterState before = tail.materialize();
        Set<String> peers = before.mbr().orElseThrow().nodes(promise.site().peer()).stream()
                .map(NodeAddress::id)
                .collect(Collectors.toSet());
        long timeoutMillis = SiteStateMachineConfig.DEFAULT_ATTEMPT_MILLIS;
        try (RaftHost raft = RaftHost.start(
                node,
                RaftStorageIncarnation.readOrCreate(raftFolder, UUID::randomUUID),
                raftFolder,
                Endpoint.of(HOST, RehearsalSandbox.freePort(HOST, random)),
                tls,
                RaftSettings.LOOPBACK,
                clock,
                broken::set)) {
            SandboxFailover site = new SandboxFailover(
                    new SandboxFailover.Environment(
                            node,
                            folder,
                            tail,
                            EpochGuard.create(folder.resolve("promise"), promise),
                            raft,
                            () -> String.valueOf(broken.get())),
                    new SiteStateMachineConfig(
                            promise.site(), node, Set.of(node), peers, timeoutMillis, timeoutMillis, timeoutMillis),
                    (_, _) -> {});
            Epoch epoch = site.promote(before.epoch(), clock.millis()).epoch();
            var _ = site.write(new StateCommand.AuditNote("rehearsal", "first write", node));
            return epoch;
        }
    }
}
