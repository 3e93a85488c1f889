package io.holdfast.chaos.bench;

import io.holdfast.agent.AgentConfig;
import io.holdfast.agent.AgentMain;
import io.holdfast.chaos.cluster.Programs;
import io.holdfast.chaos.workload.TreeChanges;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Many clients in this process: each has a tiny tree of its own, and a real agent for each site, with its own keys, folder and loopback
 * address. A hundred share a network, seven owners share all, and each tenth is critical. For one thread.
 */
final class Fleet implements AutoCloseable {
    /** The most that have addresses. */
    static final int MOST = 25_000;

    /** The group of the critical clients. */
    static final String CRITICAL = "critical";

    private final Path folder;
    private final int size;
    private final List<AgentMain.Agent> agents = new ArrayList<>();

    /** @param folder has the folder {@code cluster} */
    Fleet(Path folder, int size) {
        this.folder = folder;
        this.size = size;
    }

    private static String name(int n) {
        return String.format(Locale.ROOT, "host%05d", n);
    }

    /** Writes the trees. @return the table for {@code client add --from} */
    Path lay() throws IOException {
        StringBuilder table =
                new StringBuilder("name,address,dr-address,source,owner,critical,group\n");
        for (int n = 0; n < size; n++) {
            Path tree = folder.resolve("trees").resolve(name(n));
            Files.createDirectories(tree.resolve("etc"));
            for (int file = 0; file < 5; file++) {
                TreeChanges.writeRandom(
                        tree.resolve(file < 2 ? "" : "etc").resolve("file" + file),
                        500L + 900L * file,
                        5L * n + file);
            }
            String host = n / 100 + "." + (n % 100 + 1) + ":3456";
            boolean critical = n % 10 == 9;
            table.append(
                            String.join(
                                    ",",
                                    name(n),
                                    "127.71." + host,
                                    "127.72." + host,
                                    tree.toString(),
                                    "owner" + n % 7,
                                    Boolean.toString(critical),
                                    critical ? CRITICAL : ""))
                    .append('\n');
        }
        return Files.writeString(folder.resolve("hosts.csv"), table);
    }

    /** Starts every client's agent of one site. */
    void start(Site site) throws IOException {
        Programs programs = new Programs(folder.resolve("cluster"));
        for (int n = 0; n < size; n++) {
            try {
                agents.add(
                        AgentMain.start(
                                AgentConfig.load(
                                        programs.agentConfig(name(n) + "-" + site.word()))));
            } catch (AgentConfig.Invalid e) {
                throw new IOException(e.getMessage(), e);
            }
        }
    }

    /** Stops those that run; side by side, as each waits for its calls. */
    @Override
    public void close() {
        try (ExecutorService threads = Executors.newFixedThreadPool(32)) {
            agents.forEach(agent -> threads.execute(agent::close));
        }
        agents.clear();
    }
}
