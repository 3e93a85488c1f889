package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.process.ProgramCommandLines;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** An installation whose packed agent runs the one of this build. Needs {@code curl}, {@code tar} and {@code sha256sum}. */
final class Installation implements AutoCloseable {
    final Path home;
    private final Path temp;
    private final String formerHome;

    Installation(Path temp) throws Exception {
        this.temp = temp;
        home = temp.resolve("installation");
        List<String> agent = new ProgramCommandLines(temp).agent("");
        Path launcher =
                Files.createDirectories(home.resolve("holdfast-agent/bin")).resolve("holdfast-agent");
        Files.writeString(
                launcher,
                "#!/bin/sh\nexec '"
                        + agent.getFirst()
                        + "' \"-Dholdfast.home=${0%/bin/*}\" '"
                        + String.join("' '", agent.subList(1, agent.size() - 2))
                        + "' \"$@\"\n");
        assertThat(new ProcessBuilder(
                                "sh",
                                "-c",
                                "chmod +x */bin/* && mkdir share && tar czf share/holdfast-agent-linux-x64.tar.gz holdfast-agent")
                        .directory(home.toFile())
                        .start()
                        .waitFor())
                .isZero();
        // Embedded servers and commands find the agent's archive by this property.
        formerHome = System.setProperty("holdfast.home", home.toString());
    }

    /** Runs a line as on a client's machine; answers what it said. */
    String paste(String line, String machine, int exit) throws Exception {
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", line).redirectErrorStream(true);
        shell.environment()
                .put("HOLDFAST_AGENT_HOME", temp.resolve(machine + "/program").toString());
        shell.environment()
                .put("HOLDFAST_AGENT_DIR", temp.resolve(machine + "/agents").toString());
        Process pasted = shell.start();
        String said = new String(pasted.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(pasted.waitFor()).as(said).isEqualTo(exit);
        return said;
    }

    /** Starts an agent again, by the command that its join has printed. */
    void boot(String said, String machine) throws Exception {
        String command = said.replaceFirst("(?s).*Run this at boot:\\s+([^\\n]+).*", "$1");
        Path pid = Files.createTempDirectory(temp.resolve(machine), "boot").resolve("agent.pid");
        paste("%s </dev/null >/dev/null 2>&1 & echo $! >'%s'".formatted(command, pid), machine, 0);
    }

    /** Kills the agents that lines have started. */
    @Override
    public void close() throws IOException {
        System.getProperties().compute("holdfast.home", (_, _) -> formerHome);
        kill("");
    }

    /** Kills those of one machine. */
    void kill(String machine) throws IOException {
        try (Stream<Path> pids = Files.find(temp.resolve(machine), 4, (p, _) -> p.endsWith("agent.pid"))) {
            for (Path pid : pids.toList()) {
                ProcessHandle.of(Long.parseLong(Files.readString(pid).strip()))
                        .ifPresent(ProcessHandle::destroyForcibly);
            }
        }
    }
}
