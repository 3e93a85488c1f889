package io.holdfast.chaos.lifecycle;

import com.fasterxml.jackson.databind.JsonNode;
import io.holdfast.chaos.kit.EmbeddedLauncher;
import io.holdfast.drill.process.ClusterProcesses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The two nodes of a run on the test kit, and what the runbooks do to them. */
final class LiveCluster implements AutoCloseable {
    static final String POLICY = "keep-35-days";
    static final String HOLD_REASON = "lawsuit";
    static final String VAULT = "offsite";
    private static final Duration SITE_PATIENCE = Duration.ofMinutes(2);

    final Path folder;
    final Commands commands;
    final ClusterProcesses processes;
    final EmbeddedLauncher launch;

    /** On another file system, as a vault must be. Both nodes reach it. */
    final Path vault = Files.createTempDirectory(Path.of("/dev/shm"), "holdfast-vault-");

    private final Path home;

    /** Files with the passphrases that were set, oldest first. */
    private final List<Path> passphrases = new ArrayList<>();

    private Path passphrase;
    private Path rootPassphrase;
    private int lastHost = 1;

    LiveCluster(Path results) throws IOException {
        folder = Files.createTempDirectory("holdfast-lifecycle-");
        // PostgreSQL's user must reach its folders.
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx--x--x"));
        home = folder.resolve("cluster");
        processes = new ClusterProcesses(results.resolve("logs"), this::deleteFolder);
        launch = new EmbeddedLauncher(processes, home);
        commands = new Commands(home.resolve("operator/context.json"), results.resolve("commands.log"));
    }

    void start() throws Exception {
        passphrase = writePassphrase("initial");
        commands.withoutContext(
                        "init",
                        home,
                        "--name",
                        "lifecycle",
                        "--lock=none",
                        "--profile",
                        "p2-small",
                        "--local",
                        newHost(Site.LOCAL),
                        "--dr",
                        newHost(Site.DR),
                        passphrase())
                .orFail();
        // The root CA goes offline, as init asks.
        Files.move(home.resolve("root"), folder.resolve("root"));
        rootPassphrase = passphrase;
        for (Site site : Site.values()) {
            Files.writeString(
                    launch.programs().serverConfig(site.node),
                    "\ncollection: {graceSeconds: 2, everySeconds: 15, undeleteSeconds: 0}\n",
                    StandardOpenOption.APPEND);
            launch.startServer(site.node);
        }
        awaitProtected();
        commands.eventually("retention", "set", POLICY, "last " + ClientModel.KEEP_LAST, "--yes");
        // Only steps may start backups.
        int farMonth = LocalDate.now(ZoneOffset.UTC).plusMonths(6).getMonthValue();
        commands.must("schedule", "set", "nightly", "--cron", "0 0 1 " + farMonth + " *", "--yes");
        commands.must("vault", "add", VAULT, vault);
        // If a failover loses the very first change, the operator needs a new folder.
        changePassphrase("key", "passwd");
        Files.copy(node(Site.LOCAL).resolve("mbr.json"), folder.resolve("first-mbr.json"));
    }

    String newHost(Site site) {
        return site.host(++lastHost);
    }

    /** The option that gives the current passphrase. */
    List<Object> passphrase() {
        return List.of("--passphrase-file", passphrase);
    }

    private Path writePassphrase(String name) throws IOException {
        return Files.writeString(folder.resolve(name), "correct horse battery " + name + "\n");
    }

    /** Returns the output; empty if the command was refused, as it may be while a site is away. */
    Optional<String> changeKeys(Object... words) throws IOException {
        Commands.Result result = commands.attempt(List.of(words), passphrase());
        return result.exit() == Commands.REFUSED && !bothRun()
                ? Optional.empty()
                : Optional.of(result.orFail().out());
    }

    /** Returns the output. */
    String changePassphrase(Object... words) throws IOException {
        Path next = writePassphrase("passphrase" + passphrases.size());
        Optional<String> output = changeKeys(List.of(words), "--new-passphrase-file", next);
        if (output.isPresent()) {
            passphrases.add(next);
            passphrase = next;
        }
        return output.orElse("");
    }

    /** Keeps the CA while a site is away. */
    void rotateKeys() throws IOException {
        if (!bothRun()) {
            changePassphrase("key", "rotate", "--yes", "--keep-ca");
            return;
        }
        String output = changePassphrase(
                "key", "rotate", "--yes", "--root", folder.resolve("root"), "--root-passphrase-file", rootPassphrase);
        rootPassphrase = passphrase;
        // After a recovery, the operator who trusted the vendor is another one.
        if (output.contains("vendor inhouse")) {
            commands.must("method", "trust", folder.resolve("inhouse.pem"));
        }
        if (output.contains("method rclone")) {
            commands.must("method", "add", methodPackage());
        }
    }

    /** A failover loses an unprotected change of the passphrase, and a return may bring it back. */
    private void findPassphrase() throws IOException {
        for (Path candidate : passphrases.reversed()) {
            passphrase = candidate;
            if (commands.attempt("key", "check", passphrase()).exit() == 0) {
                return;
            }
        }
        throw new AssertionError("'holdfast key check' accepts none of the passphrases");
    }

    /** The ids of the holds that the steps have placed, by the ids of their backups. */
    Map<String, String> holds() throws Exception {
        return holds(true);
    }

    /** The holds that are in force, and were placed by the steps or else by the product. */
    Map<String, String> holds(boolean bySteps) throws Exception {
        Map<String, String> holds = new HashMap<>();
        for (JsonNode hold : commands.eventually("hold", "list", "--json").json()) {
            if (!hold.hasNonNull("until") && hold.path("reason").asText().equals(HOLD_REASON) == bySteps) {
                holds.put(hold.path("piece").asText(), hold.path("id").asText());
            }
        }
        return holds;
    }

    boolean bothRun() {
        return processes.isAlive(Site.LOCAL.node) && processes.isAlive(Site.DR.node);
    }

    void awaitProtected() throws Exception {
        await(
                "status",
                Map.of("role", "ACTIVE", "replication", "SYNC", "level", "PROTECTED", "unprotectedPieces", "0"));
    }

    private JsonNode await(String command, Map<String, String> fields) throws Exception {
        return Commands.retry(SITE_PATIENCE, () -> {
            JsonNode answer = commands.json(command);
            fields.forEach((field, value) -> Commands.require(
                    answer.path(field).asText().equals(value),
                    "'holdfast %s' still has %s %s, not %s. %s"
                            .formatted(command, field, answer.path(field), value, answer.path("needs"))));
            return answer;
        });
    }

    void stop(Site site) throws Exception {
        processes.kill(List.of(site.node));
    }

    void split(Site passive) throws Exception {
        stop(passive);
        await("status", Map.of("replication", "ASYNC"));
    }

    void rejoin(Site site) throws Exception {
        launch.startServer(site.node);
        awaitProtected();
    }

    void failOver(Site to) throws Exception {
        if (!processes.isAlive(to.node)) {
            launch.startServer(to.node);
        }
        await("status", Map.of("role", "STANDBY"));
        commands.eventually("failover", "--site", to, "--force", "--yes", "--reason", "site lost");
        await("status", Map.of("role", "ACTIVE"));
        findPassphrase();
    }

    /**
     * Applies each change of the returned site that the cluster does not refuse, and finishes a rotation if the report asks. In a
     * conflict about the machine in service, the operator stays with the active site's.
     */
    void reconcile() throws Exception {
        if (await("reconcile", Map.of("state", "DONE")).path("needsSignature").asBoolean()) {
            apply("--additive");
            for (JsonNode setting : commands.json("reconcile").path("settings")) {
                if (Set.of("ADDITIVE", "CONFLICT")
                                .contains(setting.path("classification").asText())
                        && !setting.path("type").asText().equals("machines-in-service")) {
                    apply(setting.path("item").asText());
                }
            }
            commands.must("reconcile", "sign", "--yes", "--reason", "reviewed");
        }
        findPassphrase();
        if (commands.must("reconcile").out().contains("Finish it: holdfast key rotate")) {
            commands.must("key", "rotate", passphrase());
        }
    }

    private void apply(String item) throws IOException {
        Commands.Result result = commands.attempt("reconcile", "apply", item);
        if (result.exit() != Commands.REFUSED) {
            result.orFail();
        }
    }

    void failBack() throws Exception {
        commands.eventually("switchover", "--to", Site.LOCAL, "--drain", "2s", "--yes");
        awaitProtected();
    }

    void move(Site site) throws Exception {
        awaitProtected();
        stop(site);
        commands.withoutContext("node", "move", site.node, "--host", newHost(site), "--dir", home, passphrase())
                .orFail();
        rejoin(site);
    }

    /** An outdated MBR may be refused; the store's own is then used. */
    void recover(boolean withFirstMbr) throws Exception {
        processes.kill(List.of(Site.LOCAL.node, Site.DR.node));
        Path store = launch.storeFolder(Site.LOCAL.node);
        Commands.delete(node(Site.LOCAL));
        Files.createDirectories(store.getParent());
        Files.move(launch.storeFolder(Site.DR.node), store);

        for (String lost : List.of("nodes/" + Site.DR.node, "operator", "ca", "resources.json")) {
            Commands.delete(home.resolve(lost));
        }
        if (!withFirstMbr
                || !recoverNode(
                                Site.LOCAL,
                                "--mbr",
                                folder.resolve("first-mbr.json"),
                                "--passphrase-file",
                                passphrases.getFirst())
                        .succeeded()) {
            recoverNode(Site.LOCAL, "--store", store, passphrase()).orFail();
        }

        launch.startServer(Site.LOCAL.node);
        await("status", Map.of("role", "ACTIVE", "leader", Site.LOCAL.node));
        Commands.retry(
                Commands.PATIENCE,
                () -> recoverNode(Site.DR, "--mbr", node(Site.LOCAL).resolve("mbr.json"), passphrase())
                        .orFail());
        rejoin(Site.DR);
        // A store has no packages.
        if (Files.exists(methodPackage())) {
            commands.eventually("method", "add", methodPackage());
        }
    }

    Path methodPackage() {
        return folder.resolve("rclone.zip");
    }

    private Commands.Result recoverNode(Site site, Object... options) throws IOException {
        return commands.withoutContext("recover", "--node", site.node, "--dir", home, "--yes", List.of(options));
    }

    private Path node(Site site) {
        return launch.programs().serverConfig(site.node).getParent();
    }

    @Override
    public void close() {
        processes.close();
        deleteFolder();
    }

    /** After Ctrl-C this also ends PostgreSQL, which stops within a minute of losing its folder. */
    private void deleteFolder() {
        try {
            Commands.delete(folder);
            Commands.delete(vault);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
