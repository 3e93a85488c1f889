package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.io.MoreFiles;
import io.holdfast.agent.piece.JobFailed;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Where this machine keeps the configuration of a data folder's server. The machine alone says where that is, never a backup, and
 * the server's user does all reading and writing.
 *
 * @param main the server's {@code postgresql.conf}
 */
record PgConfigFolder(PgDataFolder data, Path main) implements PgConfig.Reader {
    /** The key in the server's settings. */
    static final String KEY = "config-file";

    private static final Path DEBIAN_ROOT = Path.of("/etc/postgresql");

    private static final String WRITE_SCRIPT = """
            umask 077; new=$1.holdfast-new; mkdir -p "${1%/*}"; rm -f "$new"; cat >"$new"
            [ ! -e "$1" ] || chmod --reference="$1" "$new"
            sync "$new"; mv -fT "$new" "$1"; sync "${1%/*}"\
            """;

    /** The file that the server's settings name, or that of Debian's cluster with this data folder, or else the folder's own. */
    static PgConfigFolder locate(PgDataFolder data) throws IOException {
        Optional<String> named = data.server().get(KEY);
        if (named.isEmpty()) {
            return findCluster(DEBIAN_ROOT, data).orElse(within(data));
        }
        if (!named.get().matches("/\\P{Cntrl}+") || !Files.isRegularFile(Path.of(named.get()))) {
            throw JobFailed.refusal("'%s' is not the absolute path of a file; nothing was restored. Correct '%s' in %s"
                    .formatted(named.get(), KEY, data.server().file()));
        }
        return new PgConfigFolder(data, Path.of(named.get()).normalize());
    }

    static PgConfigFolder within(PgDataFolder data) {
        return new PgConfigFolder(data, data.path().resolve(PgConfig.MAIN_FILE));
    }

    /** Searches {@code ROOT/VERSION/NAME}. */
    static Optional<PgConfigFolder> findCluster(Path root, PgDataFolder data) throws IOException {
        PgConfigFolder any = within(data);
        for (Path version : any.list(root)) {
            for (Path cluster : any.list(version)) {
                PgConfigFolder candidate = new PgConfigFolder(data, cluster.resolve(PgConfig.MAIN_FILE));
                for (PgConfigSyntax.Entry entry :
                        PgConfigSyntax.settings(candidate.read(candidate.main()).orElse(""))) {
                    if (entry.name().equals("data_directory") && candidate.isDataFolder(entry.value())) {
                        return Optional.of(candidate);
                    }
                }
            }
        }
        return Optional.empty();
    }

    boolean isDataFolder(String value) throws IOException {
        Path path = PgConfig.resolve(main, value);
        return (Files.exists(path) ? path.toRealPath() : path).equals(data.path());
    }

    Path path() {
        return main.resolveSibling("");
    }

    boolean isOutside() {
        return !main.startsWith(data.path());
    }

    /** The command that starts the server, as its owner. */
    String startCommand() throws IOException {
        if (main.startsWith(DEBIAN_ROOT) && main.getNameCount() == DEBIAN_ROOT.getNameCount() + 3) {
            return "pg_ctlcluster %s %s start".formatted(main.getName(2), main.getName(3));
        }
        return PgProgramLocator.best(data.server(), "pg_ctl", data.version()).executable()
                + " start -D "
                + data.path()
                + (isOutside() ? " -o --config-file=" + main : "");
    }

    /** The configuration as it is now. */
    PgConfig config() throws IOException {
        return PgConfig.read(this, main, data.path(), Map.of());
    }

    private Path actual(Path file) {
        return new PgStartGuard(data).behind(file);
    }

    @Override
    public Optional<String> read(Path file) throws IOException {
        if (!Files.isRegularFile(actual(file))) {
            return Optional.empty();
        }
        byte[] output = data.tool("sh")
                .and(
                        "-ec",
                        "if [ -r \"$1\" ]; then printf +; cat \"$1\"; fi",
                        "sh",
                        actual(file).toString())
                .runForBytes(data.monitor(), "");
        return Optional.of(new String(output, ISO_8859_1))
                .filter(text -> !text.isEmpty())
                .map(text -> text.substring(1));
    }

    @Override
    public List<Path> list(Path folder) throws IOException {
        return Files.isDirectory(folder) && Files.isReadable(folder)
                ? MoreFiles.listFiles(folder).stream().sorted().toList()
                : List.of();
    }

    /** Says what must be written, or deleted if empty, so that the server has these files and reads no others of this folder. */
    Map<Path, Optional<String>> changesFor(Map<Path, String> wanted) throws IOException {
        Map<Path, PgConfig.File> present = config().files();
        Map<Path, Optional<String>> changes = new LinkedHashMap<>();
        for (Map.Entry<Path, String> file : wanted.entrySet()) {
            PgConfig.File known = present.get(file.getKey());
            Optional<String> text = known == null ? read(file.getKey()) : Optional.of(known.text());
            if (!text.equals(Optional.of(file.getValue()))) {
                changes.put(file.getKey(), Optional.of(file.getValue()));
            }
        }
        present.forEach((path, file) -> {
            Path managed = file.kind() == PgConfig.Kind.TLS ? path().resolve(PgConfigRelocation.MIRROR_FOLDER) : path();
            if (path.startsWith(managed) && !wanted.containsKey(path)) {
                changes.put(path, Optional.empty());
            }
        });
        return changes;
    }

    /** The files that an undo needs: those in this folder that the server reads, and any of the others that exist. */
    Map<Path, String> snapshot(Iterable<Path> others) throws IOException {
        Map<Path, String> files = new LinkedHashMap<>();
        config().files().forEach((path, file) -> files.put(path, file.text()));
        for (Path path : others) {
            if (!files.containsKey(path)) {
                read(path).ifPresent(text -> files.put(path, text));
            }
        }
        files.keySet().removeIf(path -> !isOwn(path));
        return files;
    }

    /** Whether a file is in this folder, and so does not move with the data. */
    boolean isOwn(Path file) {
        return file.startsWith(path()) && !file.startsWith(data.path());
    }

    void requireWritable(Iterable<Path> files) throws IOException {
        TreeSet<Path> folders = new TreeSet<>();
        for (Path file : files) {
            Path folder = file;
            while (!Files.isDirectory(folder)) {
                folder = Objects.requireNonNull(folder.getParent());
            }
            folders.add(folder);
        }
        for (Path folder : folders) {
            String user = data.run("sh", "-c", "test -w \"$1\" || id -un", "sh", folder);
            if (!user.isEmpty()) {
                throw JobFailed.refusal(
                        "User %s may not write the server's configuration to %s; nothing was restored. Allow that, or keep this machine's files with '%s = %s' in %s"
                                .formatted(
                                        user,
                                        folder,
                                        PgMachineSettings.KEEP_KEY,
                                        PgMachineSettings.KEEP_ALL,
                                        data.server().file()));
            }
        }
    }

    /** Each file changes atomically and durably, and keeps its mode. */
    void apply(Map<Path, Optional<String>> changes) throws IOException {
        for (Map.Entry<Path, Optional<String>> change : changes.entrySet()) {
            Path file = change.getKey();
            if (!file.equals(file.normalize()) || !file.startsWith(path()) && !file.startsWith(data.path())) {
                throw new IllegalStateException(file + " is outside " + path() + " and " + data.path());
            }
            if (change.getValue().isPresent()) {
                data.tool("sh")
                        .and("-ec", WRITE_SCRIPT, "sh", actual(file).toString())
                        .run(
                                data.monitor(),
                                new ByteArrayInputStream(change.getValue().get().getBytes(ISO_8859_1)));
            } else {
                data.run("sh", "-ec", "rm -f \"$1\"; sync \"${1%/*}\"", "sh", actual(file));
            }
        }
    }
}
