package io.holdfast.chaos.bench;

import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.ProgramCommandLines;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** Runs the servers on the worked example's loopback addresses, without root and without added latency. */
final class LoopbackEnvironment implements BenchEnvironment {
    private final ClusterProcesses processes;
    private final ProgramCommandLines programs;
    private final String[] options;

    LoopbackEnvironment(ClusterProcesses processes, ProgramCommandLines programs, String... options) {
        this.options = options;
        this.processes = processes;
        this.programs = programs;
    }

    @Override
    public String[] hosts() {
        return new String[0];
    }

    @Override
    public void start(Collection<String> servers) throws IOException {
        for (String server : servers) {
            processes.start(server, programs.server(server, options), programs.clusterFolder());
        }
    }

    @Override
    public void kill(Collection<String> servers) throws IOException, InterruptedException {
        processes.kill(List.copyOf(servers));
    }

    @Override
    public Optional<String> ended() {
        return processes.describeFirstExited(processes.names());
    }

    @Override
    public List<String> tail(String server) {
        List<String> lines = new ArrayList<>(processes.logTail(server, TAIL));
        lines.add(processes.exitDescription(server));
        return lines;
    }

    @Override
    public void close() {
        processes.close();
    }
}
