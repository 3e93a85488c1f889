package io.holdfast.chaos.lifecycle;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Joiner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The machines and agents of one client. Embedded agents share a file system, so of two machines
 * whose source is a path only one runs, and its disk is moved to that path. Database servers run
 * side by side, each in its own folder.
 */
final class LiveClient {
    private static final Instant IMPORTS_BEFORE = Instant.parse("2024-01-01T00:00:00Z");

    private record Stored(String id, Instant second) {}

    final ClientModel client;
    private final SourceKind kind;
    private final LiveCluster cluster;
    private final Commands commands;
    private final SourceServers servers;
    private final Map<Backup, Stored> stored = new HashMap<>();

    /** For a continuous client, a second that was shown as stored while each state was the newest. */
    private final Map<Backup, Instant> shown = new HashMap<>();

    private String name;

    /** The name at the last enrolment, which the agents' folders keep. */
    private String enrolledAs;

    /** The machine whose disk is at the source's path. */
    private Site mounted = Site.LOCAL;

    /** The id of the last restore, run or undo. */
    private String undoable = "";

    private Instant nextBackup = Instant.EPOCH;
    private @Nullable Instant unshippedCommit;

    LiveClient(ClientModel client, LiveCluster cluster) {
        this.client = client;
        this.cluster = cluster;
        kind = client.id.kind;
        commands = cluster.commands;
        servers = new SourceServers(cluster);
        name = client.id.toString();
        enrolledAs = name;
    }

    String name() {
        return name;
    }

    /** Whether the model has a backup of this id. */
    boolean isModelled(String id) {
        return stored.values().stream().anyMatch(backup -> backup.id().equals(id));
    }

    String idOf(Backup backup) {
        return stored.get(backup).id();
    }

    boolean hasMoment(Backup backup) {
        return !client.id.isContinuous() || shown.containsKey(backup);
    }

    /** The option by which a restore asks for a backup's data by its time. */
    List<Object> momentOf(Backup backup) {
        return List.of(
                client.id.shipsBinlog() ? "--until" : "--at",
                client.id.isContinuous()
                        ? shown.get(backup)
                        : stored.get(backup).second());
    }

    /** The {@code --target} of a copy. Only a server can replay a binary log. */
    String target(Path scratch) {
        return client.id.shipsBinlog() ? "mariadb://copy?trusted" : kind.target(scratch);
    }

    String source() {
        return kind.source(folderOf(mounted));
    }

    /** The words by which a restore asks for the newest data. */
    String latest() {
        return name + ":" + source();
    }

    List<Site> machines() {
        return client.id.hasStandIn() ? List.of(Site.values()) : List.of(Site.LOCAL);
    }

    Path folder() {
        return folderOf(client.machine());
    }

    /** The source lies below the disk's root, since a backup notices whether a source is a mount point. */
    Path folderOf(Site machine) {
        return takesTurns() ? diskOf(machine).resolve("source") : diskOf(machine);
    }

    /** Whether the client's two machines have their source at the same path. */
    boolean takesTurns() {
        return client.id.hasStandIn() && !client.id.hasServers();
    }

    Path diskOf(Site machine) {
        return cluster.folder.resolve(
                machine == mounted && !client.id.hasServers() ? client.id.toString() : client.id + "-" + machine);
    }

    Path emptyScratchFolder() throws IOException {
        return empty(cluster.folder.resolve(client.id + "-scratch"));
    }

    private Path empty(Path folder) throws IOException {
        Commands.delete(folder);
        Files.createDirectories(folder);
        if (client.id.shipsWal()) {
            Commands.system("chown", "postgres", folder);
        }
        return folder;
    }

    void add() throws Exception {
        uninstall();
        for (Site machine : machines()) {
            servers.start(kind, empty(folderOf(machine)));
        }
        List<String> options = new ArrayList<>(List.of("--address", cluster.newHost(Site.LOCAL) + ":3456"));
        if (client.id.hasStandIn()) {
            options.addAll(List.of("--critical", "--dr-address", cluster.newHost(Site.DR) + ":3456"));
        }
        if (client.id.roams()) {
            options.add("--roaming");
        }
        if (client.id.isContinuous()) {
            options.add(client.id.shipsWal() ? "--ship-wal" : "--continuous");
        }
        commands.must("client", "add", name, "--source", source(), options, cluster.passphrase());
        if (client.id.shipsWal()) {
            createDatabases();
        }
        if (client.id.hasStandIn()) {
            kind.write(folderOf(Site.DR), client.dataOf(Site.DR));
        }
        startAgent(Site.LOCAL);
    }

    /** The stand-in's server is an old copy of the client's, as after a test of the runbook. */
    private void createDatabases() throws IOException {
        new Postgres(folderOf(Site.LOCAL)).create();
        Commands.system("cp", "-aT", folderOf(Site.LOCAL), folderOf(Site.DR));
        for (Site machine : Site.values()) {
            new Postgres(folderOf(machine)).start();
            Path settings = Files.createDirectories(agentFolder(machine).resolve("data/databases"))
                    .resolve("postgres.conf");
            Files.writeString(
                    settings,
                    "socket = %1$s\nport = 5432\nscratch = %1$s\ndata-directory = %1$s/data\n"
                            .formatted(folderOf(machine)));
            Files.setPosixFilePermissions(settings, PosixFilePermissions.fromString("rw-------"));
        }
    }

    void stopDatabases() throws IOException {
        for (Site machine : Site.values()) {
            new Postgres(folderOf(machine)).stop();
        }
    }

    void rename(String next) throws Exception {
        commands.eventually("client", "rename", name, next);
        name = next;
    }

    void reinstall() throws Exception {
        uninstall();
        commands.must("client", "enrol", name, "--folder", cluster.passphrase());
        enrolledAs = name;
        startAgent(Site.LOCAL);
        // Its disks have stayed. A backup that the model does not know would displace one that it expects.
        commands.eventually("client", "confirm", name, "--no-backup");
    }

    private void uninstall() throws Exception {
        stopAgent(Site.LOCAL);
        Commands.delete(agentFolder(Site.LOCAL));
    }

    String agent(Site machine) {
        return enrolledAs + "-" + machine;
    }

    Path agentFolder(Site machine) {
        return cluster.launch.programs().agentConfig(agent(machine)).getParent();
    }

    void startAgent(Site machine) throws IOException {
        if (!cluster.processes.aliveNames().contains("agent-" + agent(machine))) {
            installAgent(machine);
            servers.configure(kind, folderOf(machine), cluster.launch.programs().agentConfig(agent(machine)));
            cluster.launch.startAgent(agent(machine));
        }
    }

    /** After a recovery, new folders are written beside the new operator's files. */
    void installAgent(Site machine) throws IOException {
        Path written = agentFolder(machine).getParent().resolveSibling("operator/agents/" + agent(machine));
        if (Files.exists(written)) {
            Files.move(written, agentFolder(machine));
        }
    }

    void stopAgent(Site machine) throws Exception {
        cluster.processes.discard(List.of("agent-" + agent(machine)));
    }

    /** Starts the machine that the client's name now refers to. */
    void switchMachine() throws Exception {
        Site machine = client.machine();
        if (!runsBothMachines()) {
            stopAgent(machine.other());
        }
        if (takesTurns() && mounted != machine) {
            stopAgent(machine);
            Path path = diskOf(mounted);
            Path parked = diskOf(machine);
            mounted = machine;
            Files.move(path, diskOf(machine.other()));
            Files.move(parked, path);
        }
        startAgent(machine);
    }

    /** Whether the other machine goes on running, so that its log could be taken for the right one. */
    private boolean runsBothMachines() {
        return client.id.isContinuous() && client.id.hasServers();
    }

    void returnMachine(Site machine) throws IOException {
        if (runsBothMachines()) {
            startAgent(machine);
        }
    }

    /** Gives the machine the data that it has in the model. */
    void write() throws IOException {
        write(client.machine());
    }

    void write(Site machine) throws IOException {
        kind.write(folderOf(machine), client.dataOf(machine));
        expectShipping();
    }

    void writeAndBackUp(Backup backup) throws Exception {
        write();
        backUp(backup);
    }

    void backUp(Backup backup) throws Exception {
        if (client.id.roams()) {
            awaitConnected();
        }
        awaitNextSecond();
        record(
                backup,
                commands.eventually("backup", name, "--wait-for", "local", "--json")
                        .json());
    }

    /** {@code --at} tells backups apart only by the second. */
    void awaitNextSecond() throws InterruptedException {
        Thread.sleep(Duration.between(Instant.now(), nextBackup));
    }

    /** Notes the job that has made a backup of the model. */
    void record(Backup backup, JsonNode job) {
        Instant second = Instant.parse(job.at("/started/iso").asText()).truncatedTo(ChronoUnit.SECONDS);
        stored.put(backup, new Stored(job.path("piece").asText(), second));
        nextBackup = second.plusSeconds(1);
        expectShipping();
    }

    /** The backup of a laptop that is away would be made up later, unknown to the model. */
    private void awaitConnected() throws Exception {
        Commands.retry(Commands.PATIENCE, () -> {
            Commands.require(
                    commands.must("client", "list").out().contains("roaming, connected"),
                    "its agent runs, and is not connected");
            return null;
        });
    }

    private void expectShipping() {
        if (client.id.isContinuous() && client.isConfirmed()) {
            unshippedCommit = Instant.now();
        }
    }

    /** Waits until the RPO shown includes the last commit, at each site that runs. */
    void awaitShipped() throws Exception {
        if (unshippedCommit != null) {
            awaitShown(cluster.bothRun() ? "protectedSeconds" : "storedSeconds");
            unshippedCommit = null;
        }
    }

    /** Finds a second at which a later restore must give the newest state. */
    void noteNewestState() throws Exception {
        Backup newest = client.newest().orElseThrow();
        if (unshippedCommit != null && !client.id.shipsWal() && !shown.containsKey(newest)) {
            shown.put(newest, awaitShown("storedSeconds"));
        }
    }

    /** Waits until an age in {@code client list} includes the last commit, and returns the second that it means. */
    private Instant awaitShown(String field) throws Exception {
        return Commands.retry(Commands.PATIENCE.multipliedBy(2), () -> {
            long commitAgeMillis =
                    Duration.between(unshippedCommit, Instant.now()).toMillis();
            JsonNode status = commands.json("client", "list")
                    .valueStream()
                    .filter(listed -> listed.path("name").asText().equals(name))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("it is not listed"))
                    .path("wal");
            JsonNode age = status.findPath(field);
            long ageMillis = Math.round(age.asDouble() * 1000);
            Commands.require(
                    age.isNumber() && ageMillis < commitAgeMillis, "the last commit is not shipped: " + status);
            return Instant.now().minusMillis(ageMillis).truncatedTo(ChronoUnit.SECONDS);
        });
    }

    void importArchive(Backup backup) throws Exception {
        Path files = emptyScratchFolder();
        kind.write(files, backup.data);
        Path archive = cluster.folder.resolve("import.tar");
        Commands.system(
                "tar", "-cf", archive, "-C", files, "--transform", "s,^\\.," + source().substring(1) + ",", ".");
        Instant time = IMPORTS_BEFORE.minus(Duration.ofDays(backup.made.number()));
        commands.must("import", "tar", archive, "--client", name, "--time", time, cluster.passphrase());
        for (JsonNode listed : commands.json("backups", "--client", name, "--limit", 1000)) {
            if (Instant.parse(listed.at("/backupTime/iso").asText()).equals(time)) {
                stored.put(backup, new Stored(listed.path("piece").asText(), time));
            }
        }
        Commands.require(stored.containsKey(backup), "no backup of " + time + " is listed");
    }

    void restoreInPlace() throws Exception {
        Postgres server = new Postgres(folder());
        if (client.id.shipsWal()) {
            server.stop();
            Commands.delete(server.data());
        }
        restore(kind.overwrite(folder()));
        if (client.id.shipsWal()) {
            server.start();
        }
        requireMachines();
    }

    /** @param written the data that the machine gets first, and that a continuous client may store at once */
    void rollBack(Data written, Backup to, boolean withUndo) throws Exception {
        kind.write(folder(), written);
        restore(
                kind.overwrite(folder()),
                client.id.hasFiles() ? List.of("--delete") : List.of(),
                withUndo ? List.of() : List.of("--no-undo"),
                client.id.isContinuous() ? momentOf(to) : List.of());
        expectShipping();
        requireMachines();
    }

    private void restore(Object... options) throws Exception {
        noteUndoable(commands.eventually("restore", latest(), List.of(options), "--json")
                .json());
    }

    void undo() throws Exception {
        noteUndoable(commands.eventually("undo", undoable, "--json").json());
        expectShipping();
        requireMachines();
    }

    /** @param result of a restore, a plan's run or an undo */
    void noteUndoable(JsonNode result) {
        undoable = result.findPath("id").asText();
    }

    /** Requires that each machine has the data that it has in the model. */
    void requireMachines() throws IOException {
        for (Site machine : machines()) {
            if (client.isReadable(machine) && kind != SourceKind.LIBVIRT) {
                require(
                        "on the machine at " + machine + ", ",
                        kind.readSource(folderOf(machine)),
                        Set.of(client.dataOf(machine)));
            }
        }
    }

    void requireData(Path restored, Set<Data> anyOf) throws IOException {
        require(
                "",
                client.id.shipsBinlog()
                        ? SourceServers.mariaDb(folder(), "USE copy; " + SourceKind.SELECT + "; DROP DATABASE copy")
                        : kind.read(restored),
                anyOf);
    }

    private void require(String where, String contents, Set<Data> anyOf) {
        Predicate<Data> matches = data -> kind.contents(data).equals(contents);
        if (anyOf.stream().noneMatch(matches)) {
            throw new AssertionError("%sexpected %s, but got %s"
                    .formatted(
                            where,
                            anyOf.isEmpty() ? "a refusal" : Joiner.on(" or ").join(anyOf),
                            client.versions().stream()
                                    .filter(matches)
                                    .findFirst()
                                    .map(Data::toString)
                                    .orElse("data of no backup")));
        }
    }
}
