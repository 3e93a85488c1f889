package io.holdfast.agent.push;

import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.agent.MethodHost;
import io.holdfast.agent.files.RestoreSpaceBudget;
import io.holdfast.agent.files.TreeRemoval;
import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobThreadJoiner;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.agent.stream.TreeListing;
import io.holdfast.agent.stream.TreeStream;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.TimeSpan;
import io.holdfast.transport.wire.RpcErrors;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A method backed by a package's program, which implements the stream contract: {@code PROGRAM backup LOCATION PARAMETERS}
 * writes a stream and {@code PROGRAM restore LOCATION PARAMETERS} reads it back, both in a {@link ProgramSandbox}. A package
 * that supplies a Java class is run by {@link StreamingClassMain}. Thread-safe.
 */
final class PackageProgramMethod implements StreamMethod {
    /** Paths that every program may read, to start up and to resolve users, time zones and hosts. None holds a secret. */
    private static final List<String> SYSTEM_PATHS = Stream.of(
                    "/usr /bin /sbin /lib /lib64 /proc /sys/devices/system/cpu /sys/fs/cgroup",
                    "/dev/zero /dev/random /dev/urandom /etc/ld.so.cache /etc/localtime",
                    "/etc/passwd /etc/group /etc/nsswitch.conf /etc/hosts /etc/resolv.conf",
                    "/etc/ssl/certs /etc/ssl/openssl.cnf")
            .flatMap(line -> Stream.of(line.split(" ")))
            .toList();

    private static final String DRY_RUN = "dry-run";
    private static final Duration DISK_CHECK_INTERVAL = Duration.ofMillis(50);

    private final InstalledPackages.Unpacked unpacked;
    private final PackageManifest manifest;
    private final PackageManifest.Confined code;
    private final PackageManifest.Access access;
    private final Path scratchDir;

    /** The client's settings for this method, such as credentials. The program may change them, as when it renews a token. */
    private final Path settingsDir;

    /** Folders that the program must not access: reading them exposes the client's keys, and writing them controls the agent. */
    private final List<Path> agentDirs;

    PackageProgramMethod(
            InstalledPackages.Unpacked unpacked,
            PackageManifest.Confined code,
            MethodHost host,
            Optional<Path> identityDir) {
        this.unpacked = unpacked;
        this.manifest = unpacked.manifest();
        this.code = code;
        this.access = code.touches();
        this.scratchDir = scratchDir(host);
        this.settingsDir = host.dataDir().toAbsolutePath().resolve("conf").resolve(manifest.name());
        this.agentDirs =
                Stream.concat(Stream.of(host.dataDir()), identityDir.stream()).toList();
    }

    /** Returns the parent of the temporary folders of program runs. */
    static Path scratchDir(MethodHost host) {
        return InstalledPackages.methodsDir(host.dataDir()).resolve("scratch");
    }

    @Override
    public String name() {
        return manifest.name();
    }

    @Override
    public String version() {
        return manifest.version().toString();
    }

    @Override
    public Parameters sourceParameters() {
        return manifest.backup();
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoreParameters(
                manifest.restore().words(), manifest.restore().keys());
    }

    @Override
    public Dumper dump(Identifier input) {
        List<String> arguments = arguments("backup", input, manifest.backup());
        return dump -> {
            checkAgentDirsHidden(input.location());
            if (code.tree()) {
                addTree(input, dump);
                return;
            }
            run(arguments, dump::open, stream -> {
                var _ = dump.add(code.stream(), stream);
            });
        };
    }

    private void addTree(Identifier input, DumpWriter dump) throws IOException {
        TreeListing listing = new TreeListing(dump.monitor());
        run(
                arguments("list", input, manifest.backup()),
                dump::open,
                output -> TreeProgramOutput.parseListing(output, listing));
        dump.addTree(
                listing,
                (paths, receiver) -> {
                    byte[] wanted = (String.join("\n", paths) + "\n").getBytes(StandardCharsets.UTF_8);
                    run(
                            arguments("read", input, manifest.backup()),
                            program -> program.openOutput(dump.monitor(), new ByteArrayInputStream(wanted)),
                            output -> TreeProgramOutput.readFiles(output, paths.size(), receiver));
                },
                manifest.title());
    }

    @Override
    public Loader load(Identifier output) {
        List<String> arguments = arguments("restore", output, manifest.restore());
        return stored -> {
            String what = code.tree() ? "its files" : stored.size(code.stream()) + " bytes";
            if (access.owners() || access.network() || !access.write().isEmpty()) {
                stored.requireTrusted(manifest.title() + " can change more than its target");
            }
            checkAgentDirsHidden(output.location());
            if (access.location()) {
                prepareTarget(Path.of(output.location()), stored);
            } else if (stored.overwrite()) {
                stored.requireSaved(); // only the program knows whether its target has data
            }
            if (stored.dryRun()) {
                if (manifest.restore().words().contains(DRY_RUN) && !access.location()) {
                    checkTarget(arguments, stored);
                }
                return manifest.title() + " would be given " + what + " for " + output.location();
            }
            run(
                    arguments,
                    program -> program.withEnv("HOLDFAST_OVERWRITE", String.valueOf(stored.overwrite()))
                            .openOutput(
                                    stored.monitor(),
                                    code.tree() ? new TreeStream(stored) : stored.open(code.stream())),
                    stdout -> {
                        if (stored.isUntrusted() && access.location()) {
                            awaitExitOrDiskFull(RestoreSpaceBudget.reserveCheck(Path.of(output.location())), stdout);
                        } else {
                            stdout.transferTo(OutputStream.nullOutputStream());
                        }
                    });
            return manifest.title() + " has restored " + output.location();
        };
    }

    /** Runs the program with {@code dry-run}, so that it validates the target itself. */
    private void checkTarget(List<String> arguments, StoredDump stored) throws IOException {
        List<String> dryRun = new ArrayList<>(arguments);
        if (!dryRun.subList(2, dryRun.size()).contains(DRY_RUN)) {
            dryRun.add(DRY_RUN);
        }
        run(
                dryRun,
                program -> program.withEnv("HOLDFAST_OVERWRITE", String.valueOf(stored.overwrite()))
                        .openOutput(stored.monitor(), InputStream.nullInputStream()),
                stdout -> stdout.transferTo(OutputStream.nullOutputStream()));
    }

    /** Waits for the program to exit, and fails once the disk reaches its reserve: a short stream can expand to any size. */
    private void awaitExitOrDiskFull(JobMonitor.Disk disk, InputStream stdout) throws IOException {
        FutureTask<Long> ended = new FutureTask<>(() -> stdout.transferTo(OutputStream.nullOutputStream()));
        Thread reading = Thread.ofVirtual().name("program").start(ended);
        while (reading.isAlive()) {
            if (disk.isFull(0)) {
                throw new JobFailed(manifest.title()
                        + " was killed: it would fill its disk, of which a reserve is kept. What it has written stays");
            }
            Uninterruptibles.joinUninterruptibly(reading, DISK_CHECK_INTERVAL);
        }
        if (ended.state() == Future.State.FAILED) {
            JobThreadJoiner.rethrow(ended.exceptionNow());
        }
    }

    /** Returns the program's arguments: the verb, the location, and the parameters that its manifest declares. */
    private List<String> arguments(String verb, Identifier identifier, Parameters declared) {
        String location = identifier.location();
        if (access.location() ? !location.startsWith("/") : location.startsWith("-")) {
            throw RpcErrors.refused(
                    "Refused "
                            + identifier
                            + ": its location "
                            + (access.location() ? "is not an absolute path" : "begins like an option"),
                    access.location() ? "Write " + name() + ":///PATH" : "Correct it");
        }
        List<String> arguments = new ArrayList<>(List.of(verb, location));
        for (Identifier.Param param : identifier.params().stream().skip(1).toList()) {
            switch (param) {
                case Identifier.Param.Positional(String word)
                when declared.words().contains(word) -> arguments.add(word);
                case Identifier.Param.KeyValue(String key, String value)
                when declared.keys().contains(key) -> arguments.add(key + ":" + value);
                default -> {} // a generic restore parameter, added by the node
            }
        }
        return arguments;
    }

    /** Fails if a path granted to the program overlaps one of the agent's folders, since Landlock grants whole subtrees. */
    private void checkAgentDirsHidden(String location) throws IOException {
        List<String> paths = new ArrayList<>(access.read());
        paths.addAll(access.write());
        if (access.location()) {
            paths.add(location);
        }
        for (Path folder : agentDirs) {
            Path secret = realPath(folder);
            Optional<String> reaches = Stream.concat(
                            paths.stream()
                                    .filter(path -> realPath(Path.of(path)).startsWith(secret)),
                            Stream.concat(paths.stream(), SYSTEM_PATHS.stream())
                                    .filter(path -> secret.startsWith(realPath(Path.of(path)))))
                    .findFirst();
            if (reaches.isPresent()) {
                throw new JobFailed(
                        "%s was not run: with %s it would get the agent's own folder %s. Name the folders beside that"
                                .formatted(manifest.title(), reaches.get(), secret));
            }
        }
    }

    /** Resolves the symlinks in the longest existing prefix of a path. */
    private static Path realPath(Path path) {
        Path absolute = path.toAbsolutePath();
        try {
            return absolute.toRealPath();
        } catch (IOException e) {
            Path parent = absolute.getParent();
            return parent == null
                    ? absolute
                    : realPath(parent).resolve(parent.relativize(absolute)).normalize();
        }
    }

    /** Creates the restore target. Rejects a path through a symlink, and a non-empty target unless overwriting. */
    private static void prepareTarget(Path target, StoredDump stored) throws IOException {
        if (!realPath(target).equals(target.normalize())) {
            throw new JobFailed(target + " leads through a symlink; name the real path, " + realPath(target));
        }
        if (Files.notExists(target)) {
            if (!stored.dryRun()) {
                Files.createDirectories(target);
            }
        } else if (!isEmptyFolder(target)) {
            if (!stored.overwrite()) {
                throw JobFailed.refusal(
                        target + " is not empty; nothing was restored. Name another, or give --overwrite");
            }
            stored.requireSaved();
        }
    }

    private static boolean isEmptyFolder(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            return false;
        }
        try (Stream<Path> names = Files.list(path)) {
            return names.findAny().isEmpty();
        }
    }

    private interface Start {
        /** @return the program's output; closing it kills the program */
        InputStream start(ExternalProgram program) throws IOException;
    }

    private interface Reading {
        void read(InputStream output) throws IOException;
    }

    /** Runs the program in the sandbox with a fresh temporary folder, and kills it at its time limit. */
    private void run(List<String> arguments, Start starter, Reading reader) throws IOException {
        Path temp = Files.createTempDirectory(Files.createDirectories(scratchDir), "run");
        Duration limit = code.limits().time();
        CompletableFuture<Boolean> timedOut = new CompletableFuture<>();
        ExternalProgram program = ExternalProgram.of(
                        manifest.title(), sandbox(arguments, temp).wrap())
                .inFolder(unpacked.folder())
                .withEnv("HOLDFAST_SETTINGS", settingsDir.toString())
                .withEnv("HOME", temp.toString())
                .withEnv("TMPDIR", temp.toString());
        try (InputStream output =
                starter.start(access.network() ? NetworkAccess.withProxy(program, System.getenv()) : program)) {
            var _ = timedOut.completeOnTimeout(true, limit.toMillis(), TimeUnit.MILLISECONDS)
                    .thenAcceptAsync(_ -> kill(output));
            reader.read(output);
        } catch (IOException e) {
            throw timedOut.getNow(false)
                    ? new JobFailed(
                            "%s was killed: its package allows it %s".formatted(manifest.title(), TimeSpan.of(limit)))
                    : e;
        } finally {
            timedOut.complete(false);
            TreeRemoval.remove(temp);
        }
    }

    private static void kill(InputStream output) {
        try {
            output.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ProgramSandbox sandbox(List<String> arguments, Path temp) throws IOException {
        boolean restores = arguments.getFirst().equals("restore");
        List<String> read = new ArrayList<>(SYSTEM_PATHS);
        read.addAll(access.read());
        if (access.network()) {
            read.addAll(NetworkAccess.caCertificatePaths(Path.of("/etc")));
        }
        read.add(unpacked.folder().toString());
        List<String> write = new ArrayList<>(access.write());
        write.addAll(List.of("/dev/null", temp.toString(), settingsDir.toString()));
        List<String> command = ProgramSandbox.resolveCommand(unpacked.folder(), code.command());
        if (code.command().getFirst().equals(PackageManifest.JAVA_COMMAND)) {
            read.add(ProgramSandbox.javaHome());
            command.addAll(
                    1,
                    List.of(
                            "-Xms8m",
                            "-Xmx" + (code.limits().memoryBytes() >> 21) + "m",
                            "-XX:+UseSerialGC",
                            "-XX:-UsePerfData",
                            "-Xlog:disable",
                            "-Djava.io.tmpdir=" + temp));
        }
        if (!code.className().isEmpty()) {
            String classes = ProgramSandbox.classPathEntry(StreamingClassMain.class);
            read.add(classes);
            command.addAll(List.of(
                    "-XX:+DisplayVMOutputToStderr",
                    "-cp",
                    classes,
                    StreamingClassMain.class.getName(),
                    code.className()));
        }
        command.addAll(arguments);
        return new ProgramSandbox(
                read,
                write,
                access.location() ? arguments.get(1) : "",
                restores,
                restores && access.owners(),
                access.network(),
                code.limits().memoryBytes(),
                code.limits().files(),
                command);
    }
}
