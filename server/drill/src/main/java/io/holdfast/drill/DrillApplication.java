package io.holdfast.drill;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.standard.Endpoint;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Starts an application on the critical client's stand-in by a recovery plan, and asks it for data from before the disaster. */
record DrillApplication(
        DrillWorkspace workspace, ProgramLauncher launcher, CliDriver cli, DrillProgressPrinter progress) {
    private static final String PAGE_FILE = "drill-orders.txt";
    private static final String PAGE = "order 1, taken at local";
    private static final String HOST =
            Endpoint.parse(DrillTopology.CRITICAL_DR_ADDRESS).host();
    private static final int PORT = 18_080;
    private static final String URL = "http://" + HOST + ":" + PORT + "/";

    private Path hooksFolder() {
        return launcher.programs().agentConfig(DrillTopology.CRITICAL_DR_AGENT).resolveSibling("data/hooks");
    }

    /** Writes the application's data, hook and plan. */
    void install(String client, Path data) throws IOException, CommandFailed {
        Files.writeString(data.resolve(PAGE_FILE), PAGE);
        Path hooks = hooksFolder();
        Files.setPosixFilePermissions(Files.createDirectories(hooks), PosixFilePermissions.fromString("rwx------"));
        String command = Stream.of(
                        Path.of(System.getProperty("java.home"), "bin", "java"),
                        "-cp",
                        System.getProperty("java.class.path"),
                        DrillWebServer.class.getName(),
                        HOST,
                        PORT,
                        data.resolve(PAGE_FILE),
                        ProcessHandle.current().pid())
                .map(word -> "'" + word.toString().replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
        Path hook = hooks.resolve("shop");
        Files.writeString(hook, "#!/bin/sh\n%s >/dev/null 2>&1 &\necho $! >shop.pid\n".formatted(command));
        Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwx------"));
        Path plan = Files.writeString(
                workspace.resolve("shop.yaml"),
                "plans:\n  shop:\n    steps:\n      - {name: web, restore: %s, start: shop, check: '%s'}\n"
                        .formatted(client, URL));
        cli.runEchoed("apply", "-f", plan.toString(), "--yes");
    }

    /** Runs the plan, checks the answer, and stops the application again. Returns false if no hook can run. */
    boolean startAndAsk() throws IOException, CommandFailed, DrillFailed {
        progress.beginPhase("start the application by its recovery plan");
        Path pidFile = hooksFolder().resolve("shop.pid");
        if (!Files.isExecutable(hooksFolder().resolve("shop"))) {
            progress.printDetail("skipped: no program can run from the temporary folder");
            return false;
        }
        try {
            cli.runEchoed("plan", "run", "shop", "--yes");
            try (InputStream in =
                    URI.create(URL).toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
                String answer = new String(in.readAllBytes(), StandardCharsets.UTF_8);
                if (!answer.equals(PAGE)) {
                    throw new DrillFailed("the application at DR answers '" + answer + "'");
                }
                progress.printDetail(URL + " answers: " + answer);
                return true;
            }
        } finally {
            if (Files.exists(pidFile)) {
                ProcessHandle.of(Long.parseLong(Files.readString(pidFile).strip()))
                        .ifPresent(ProcessHandle::destroy);
            }
        }
    }
}
