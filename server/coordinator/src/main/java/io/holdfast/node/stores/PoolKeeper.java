package io.holdfast.node.stores;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.ClusterLog;
import io.holdfast.node.state.Peers;
import io.holdfast.node.state.Pools;
import io.holdfast.node.state.RecordView;
import io.holdfast.replication.pool.PoolStanding;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Command;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Resource;
import io.holdfast.storage.grid.Grids;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Brings the pools to what their devices wish, one step in each round. Runs on the active leader, and keeps nothing. */
public final class PoolKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(PoolKeeper.class);

    /** Asks the members of a pool how far they are. */
    public interface Census {
        /** By node; without those that do not answer. Blocks. */
        Map<String, PoolStanding> ask(PoolResource pool) throws IOException;
    }

    private final ClusterLog log;
    private final PoolMap.Placer placer;
    private final Census census;

    public PoolKeeper(ClusterLog log, PoolMap.Placer placer, Census census) {
        this.log = log;
        this.placer = placer;
        this.census = census;
    }

    /** With Ignite's affinity function, which is loaded when a pool first changes, and the members' grid. */
    public static PoolKeeper byGrid(ClusterLog log, Peers peers) {
        return new PoolKeeper(
                log,
                PoolKeeper::place,
                // No step is taken unless all of them answer, so any one can be asked.
                pool -> peers.member(pool.goal().members().getFirst().endpoint()).census());
    }

    private static List<Integer> place(List<String> nodes) {
        try {
            return Grids.load().placer().owners(nodes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public void round() {
        RecordView lookup = RecordView.in(log.state());
        for (DeviceResource device : lookup.devices()) {
            try {
                Pools.wished(lookup, device)
                        .forEach((name, members) -> wish(lookup, name, members));
            } catch (ApiException e) {
                LOG.debug(
                        "The pool of device {} stays as it is: {}", device.name(), e.getMessage());
            } catch (UncheckedIOException e) {
                LOG.warn("The pool of device {} cannot change: {}", device.name(), e.getMessage());
            }
        }
        ClusterState state = log.state();
        for (PoolResource pool : Pools.of(state)) {
            try {
                if (!pool.state().equals("steady")) {
                    write(state, pool, PoolStanding.next(pool, census.ask(pool)));
                }
            } catch (IOException | ApiException e) {
                LOG.info("The pool at {} goes on later: {}", pool.storage(), e.getMessage());
            }
        }
    }

    private void wish(RecordView lookup, Endpoint name, List<PoolMap.Member> members) {
        PoolResource pool =
                Pools.at(lookup.state(), name)
                        .orElseGet(() ->
                                PoolResource.of(
                                        new PoolMap.Member(
                                                Peers.nodeAt(lookup.mbr(), name), name)));
        write(lookup.state(), pool, pool.wish(members, placer));
    }

    /** In the place of the very version that it was made from. */
    private void write(ClusterState state, PoolResource before, PoolResource next) {
        if (next.equals(before)) {
            return;
        }
        Optional<VersionedResource> old =
                state.resource(Resource.Type.POOL, next.storage().toString());
        log.submit(
                new Command.PutResource(
                        next.toResource(
                                old.map(one -> one.resource().id()).orElseGet(UUID::randomUUID)),
                        old.map(VersionedResource::version).orElse(Command.NEW)));
        LOG.info(
                "The pool at {} is {}, with {} as its goal",
                next.storage(),
                next.state(),
                next.goal());
    }
}
