package io.holdfast.chaos.bench;

import io.holdfast.chaos.cluster.ClusterBackend;
import io.holdfast.chaos.cluster.ClusterLayout;
import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.drill.process.ProgramCommandLines;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Runs each server in its own network namespace, with WAN latency between the sites and to the witness. Who measures is at the desk,
 * which is as near to each site as the site to itself.
 */
final class WanEnvironment implements BenchEnvironment {
    private final ClusterBackend backend;
    private final ClusterLayout profile;

    private WanEnvironment(ClusterBackend backend, ClusterLayout profile) {
        this.backend = backend;
        this.profile = profile;
    }

    /**
     * Lays the lines and connects the machines.
     *
     * @param backend a network without machines; closed with this, or when this fails
     * @param oneWay how much later a packet arrives at another site
     * @throws FaultUnavailable where this cannot be done, with the reason
     */
    static WanEnvironment lay(
            ClusterBackend backend, ProgramCommandLines programs, ClusterLayout profile, Duration oneWay)
            throws IOException, FaultUnavailable {
        try {
            for (String server : profile.servers()) {
                backend.add(new ClusterBackend.Machine(
                        server, profile.addresses(server), programs.dataFolder(server), programs.server(server)));
            }
            List<List<String>> sites = profile.serversBySite();
            for (int i = 0; i < sites.size() && !oneWay.isZero(); i++) {
                for (List<String> other : sites.subList(i + 1, sites.size())) {
                    backend.delay(sites.get(i), other, oneWay);
                }
            }
            return new WanEnvironment(backend, profile);
        } catch (IOException | FaultUnavailable | RuntimeException e) {
            backend.close();
            throw e;
        }
    }

    @Override
    public String[] hosts() {
        return profile.hostOptions();
    }

    @Override
    public void start(Collection<String> servers) throws IOException {
        backend.start(servers);
    }

    @Override
    public void kill(Collection<String> servers) throws IOException, InterruptedException {
        backend.kill(servers);
    }

    @Override
    public Optional<String> ended() {
        return profile.servers().stream()
                .filter(server -> !backend.exits(server).isEmpty())
                .findFirst()
                .map(server -> server
                        + " has ended with exit code "
                        + backend.exits(server).getFirst().exitCode());
    }

    @Override
    public List<String> tail(String server) {
        return backend.logTail(server, TAIL);
    }

    @Override
    public void close() throws IOException {
        backend.close();
    }
}
