package io.holdfast.replication.raft;

import io.holdfast.common.BindAddressChooser;
import io.holdfast.standard.Endpoint;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Turns {@link RaftSettings} into the properties of Ratis' server and clients.
 */
final class RatisProperties {
    private RatisProperties() {}

    static RaftProperties of(Path folder, Endpoint address, RaftSettings s) {
        RaftProperties p = new RaftProperties();
        org.apache.ratis.RaftConfigKeys.Rpc.setType(p, new EagerCommitGrpc());
        GrpcConfigKeys.Server.setHost(p, BindAddressChooser.bindHost(address.host()));
        GrpcConfigKeys.Server.setPort(p, address.requirePort());
        // A single stream per follower keeps EagerCommitGrpc's commit notices behind their entries.
        GrpcConfigKeys.Server.setHeartbeatChannel(p, false);
        RaftServerConfigKeys.setStorageDir(
                p, List.of(folder.resolve(RaftFolder.LINEAGES_DIR).toFile()));
        RaftServerConfigKeys.setRemovedGroupsDir(
                p, folder.resolve(RaftFolder.ARCHIVE_DIR).toFile());
        RaftServerConfigKeys.setStorageFreeSpaceMin(p, SizeInBytes.valueOf(s.freeSpaceMinBytes()));
        RaftServerConfigKeys.setCloseThreshold(p, seconds(60));
        // Ratis checks for JVM pauses at this interval, and at least twice a second.
        RaftServerConfigKeys.setSleepDeviationThreshold(p, millis(Duration.ofMillis(500)));
        TimeDuration min = millis(s.electionMin());
        TimeDuration max = millis(s.electionMax());
        RaftServerConfigKeys.Rpc.setTimeoutMin(p, min);
        RaftServerConfigKeys.Rpc.setTimeoutMax(p, max);
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(p, min);
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(p, max);
        RaftServerConfigKeys.Rpc.setSlownessTimeout(p, seconds(30));
        // How long a joining node may be silent. The default of three election timeouts is too
        // short for a busy machine, and each new attempt sends the log again.
        RaftServerConfigKeys.setStagingTimeout(
                p, millis(s.submitTimeout().plus(s.electionMax().multipliedBy(3))));
        RaftServerConfigKeys.LeaderElection.setPreVote(p, true);
        // A lineage is stretched over both sites and the witness in one step (addMembers).
        RaftServerConfigKeys.LeaderElection.setMemberMajorityAdd(p, true);
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
                p, max.multiply(4).compareTo(seconds(10)) < 0 ? max.multiply(4) : seconds(10));
        RaftServerConfigKeys.Notification.setNoLeaderTimeout(p, seconds(5));
        RaftServerConfigKeys.Read.setOption(p, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
        RaftServerConfigKeys.Read.setLeaderLeaseEnabled(p, false);
        RaftServerConfigKeys.Read.setTimeout(p, millis(s.submitTimeout()));
        RaftServerConfigKeys.Log.setCorruptionPolicy(p, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
        RaftServerConfigKeys.Log.setSegmentSizeMax(p, SizeInBytes.valueOf(s.segmentBytes()));
        RaftServerConfigKeys.Log.setPreallocatedSize(p, SizeInBytes.valueOf(Math.min(s.segmentBytes(), 1 << 20)));
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(p, true);
        RaftServerConfigKeys.Log.setPurgePreservationLogNum(p, s.preservedEntries());
        RaftServerConfigKeys.Log.setPurgeGap(p, (int) Math.min(1024, s.snapshotEntries()));
        RaftServerConfigKeys.Log.setUnsafeFlushEnabled(p, false);
        RaftServerConfigKeys.Log.setAsyncFlushEnabled(p, false);
        // This Ratis feature loses entries; FollowerAppendOrder replaces it.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(p, false);
        // Logging each commit would cost every member a second fsync per write, and delay commit
        // notices. AppliedIndexFile records the commit instead.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(p, false);
        RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(p, SizeInBytes.valueOf("1MB"));
        RaftServerConfigKeys.Log.Appender.setWaitTimeMin(p, TimeDuration.ONE_MILLISECOND);
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(p, true);
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(p, s.snapshotEntries());
        // Stopping is no different from being killed: the log is enough, and closing is quick.
        RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(p, false);
        RaftServerConfigKeys.Snapshot.setTriggerWhenRemoveEnabled(p, false);
        RaftServerConfigKeys.Snapshot.setCreationGap(p, 1);
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(p, 3);
        RaftClientConfigKeys.Rpc.setRequestTimeout(
                p, seconds((int) Math.max(3, s.electionMax().toSeconds() * 3)));
        return p;
    }

    static TimeDuration millis(Duration d) {
        return TimeDuration.valueOf(d.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static TimeDuration seconds(int n) {
        return TimeDuration.valueOf(n, TimeUnit.SECONDS);
    }
}
