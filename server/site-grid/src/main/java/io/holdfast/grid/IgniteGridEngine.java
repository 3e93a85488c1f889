package io.holdfast.grid;

import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.PoolMap;
import io.holdfast.storage.grid.ComputeGrid;
import io.holdfast.storage.grid.GridEngine;
import io.holdfast.transport.tls.TlsMaterial;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.ignite.cache.affinity.rendezvous.RendezvousAffinityFunction;
import org.apache.ignite.cluster.ClusterNode;

/** The grid engine based on Apache Ignite: rendezvous hashing assigns partitions, and the compute grid runs tasks. */
public final class IgniteGridEngine implements GridEngine {
    /** For the service loader. */
    public IgniteGridEngine() {
        IgniteJvmSetup.ensureInitialized();
    }

    /**
     * Assigns each partition to its highest-ranked member that does not have a full share yet. Without that cap, one member of
     * three gets about 8 % too much, and the fullest disk limits a pool's capacity and throughput. The members come from the
     * cluster state, never from the live grid.
     */
    @Override
    public PoolMap.Placer placer() {
        return names -> {
            int[] shares = new int[names.size()];
            int full = Math.ceilDiv(PoolMap.PARTITIONS, names.size());
            List<Integer> owners = new ArrayList<>();
            for (List<Integer> ranked : rankings(names)) {
                int owner = ranked.stream()
                        .filter(one -> shares[one] < full)
                        .findFirst()
                        .orElseThrow();
                shares[owner]++;
                owners.add(owner);
            }
            return owners;
        };
    }

    /** Returns, for each partition, the indexes of all names in order of preference. */
    static List<List<Integer>> rankings(List<String> names) {
        RendezvousAffinityFunction affinity = new RendezvousAffinityFunction(false, PoolMap.PARTITIONS);
        List<ClusterNode> nodes =
                names.stream().sorted().<ClusterNode>map(NamedNode::new).toList();
        return IntStream.range(0, PoolMap.PARTITIONS)
                .mapToObj(partition -> affinity.assignPartition(partition, nodes, nodes.size() - 1, null).stream()
                        .map(node -> names.indexOf((String) node.consistentId()))
                        .toList())
                .toList();
    }

    @Override
    public ComputeGrid start(
            TlsMaterial storage,
            Map<String, String> hosts,
            Path workFolder,
            ComputeGrid.Worker worker,
            SecurityAlarmSink alarms) {
        return new IgniteGrid(storage, hosts, workFolder, worker, alarms).start();
    }
}
