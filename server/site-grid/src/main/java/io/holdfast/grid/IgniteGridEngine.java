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
        IgniteJvmSetup.once();
    }

    /**
     * The function ranks the members for each partition, and the first one gets it who has no full share yet. Without that bound
     * one member of three has some 8 % too much, and the fullest disk decides how much a pool holds and takes in. It is given the
     * members that the cluster state names, never those that a grid sees.
     */
    @Override
    public PoolMap.Placer placer() {
        return names -> {
            int[] shares = new int[names.size()];
            int full = Math.ceilDiv(PoolMap.PARTITIONS, names.size());
            List<Integer> owners = new ArrayList<>();
            for (List<Integer> ranked : rankings(names)) {
                int owner =
                        ranked.stream().filter(one -> shares[one] < full).findFirst().orElseThrow();
                shares[owner]++;
                owners.add(owner);
            }
            return owners;
        };
    }

    /** For each partition, the places of all names, the best first. */
    static List<List<Integer>> rankings(List<String> names) {
        RendezvousAffinityFunction affinity =
                new RendezvousAffinityFunction(false, PoolMap.PARTITIONS);
        List<ClusterNode> nodes = names.stream().sorted().<ClusterNode>map(NamedNode::new).toList();
        return IntStream.range(0, PoolMap.PARTITIONS)
                .mapToObj(partition ->
                        affinity.assignPartition(partition, nodes, nodes.size() - 1, null).stream()
                                .map(node -> names.indexOf((String) node.consistentId()))
                                .toList())
                .toList();
    }

    @Override
    public ComputeGrid start(
            TlsMaterial storage,
            Map<String, String> hosts,
            Path work,
            ComputeGrid.Worker worker,
            SecurityAlarmSink alarms) {
        return new IgniteGrid(storage, hosts, work, worker, alarms).start();
    }
}
