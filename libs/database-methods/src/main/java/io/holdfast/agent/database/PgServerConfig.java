package io.holdfast.agent.database;

import static io.holdfast.agent.database.LineFilterStream.fromRaw;
import static io.holdfast.agent.database.LineFilterStream.toRaw;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Gives a server that is restored in place the configuration of its backup. {@link #prepare} refuses one that would not start here,
 * and writes nothing. Where the backup has no {@link PgStoredConfig}, the files that the restored server has anyway are adapted.
 */
final class PgServerConfig {
    private static final String DATA_SETTING = "data_directory";

    private static final String CHECK_SCRIPT =
            "d=$(mktemp -d); trap 'rm -r \"$d\"' EXIT; cat >\"$d/postgresql.conf\"; \"$1\" -D \"$d\" -C port 2>&1 || echo \" failed\"";

    private final PgConfigFolder target;
    private final DatabaseConnectionConfig server;
    private final StoredDump base;
    private final String address;
    private final Map<String, String> own = new HashMap<>();
    private Optional<Map<Path, String>> wanted = Optional.empty();
    private Set<Path> folders = Set.of();
    private List<String> adapted = List.of();
    private List<Path> replaced = List.of();

    /** @param address at which the cluster reaches this machine */
    PgServerConfig(PgConfigFolder target, StoredDump base, String address) {
        this.target = target;
        this.server = target.data().server();
        this.base = base;
        this.address = address;
    }

    PgConfigFolder target() {
        return target;
    }

    /** Reads the machine's settings that are in the data folder, before a restore replaces that. */
    Map<String, String> settingsInDataFolder() throws IOException {
        if (new PgStartGuard(target.data()).isPresent()) {
            return Map.of(); // they are a backup's
        }
        PgConfigFolder inside = target.isOutside()
                ? new PgConfigFolder(target.data(), target.data().path().resolve(PgStartGuard.FILE))
                : target;
        Map<String, String> settings = inside.config().settings();
        settings.keySet().removeIf(name -> !PgMachineSettings.concerns(name, server));
        return settings;
    }

    /** @param formerSettings what {@link #settingsInDataFolder} has returned */
    void prepare(Map<String, String> formerSettings, Optional<PgVersion> version) throws IOException {
        if (target.isOutside()) {
            // No folder has the name of a file, so this leaves out postgresql.auto.conf.
            own.putAll(PgConfig.read(target, target.main(), target.main(), Map.of())
                    .settings());
        }
        own.putAll(formerSettings);
        if (target.isOutside() && PgMachineSettings.keepsAll(server)) {
            return;
        }
        Optional<PgConfig> stored = PgStoredConfig.load(base);
        if (stored.isEmpty() || version.isEmpty()) {
            if (target.isOutside()) {
                base.monitor()
                        .warn(
                                "The server keeps this machine's configuration in %s, because this backup has none to put there. Only a backup by a superuser and an up-to-date agent has it"
                                        .formatted(target.path()));
            }
            return;
        }
        PgConfig config = stored.get();
        adapt(config);
        if (target.isOutside() || !config.main().startsWith(config.data())) {
            config.set(PgMachineSettings.PID_FILE, Optional.ofNullable(own.get(PgMachineSettings.PID_FILE)));
        }
        PgConfigRelocation relocation = new PgConfigRelocation(config, target);
        Map<Path, String> files = relocation.files();
        requireValid(config.settings(), version.get());
        wanted = Optional.of(files);
        folders = relocation.folders();
        if (target.isOutside()) {
            replaced = target.changesFor(files).keySet().stream()
                    .filter(target::isOwn)
                    .toList();
            if (!replaced.isEmpty() && !base.overwrite()) {
                throw JobFailed.refusal(
                        "%s has another configuration than the backup; nothing was restored. Add --overwrite to replace it, or keep it with '%s = %s' in %s"
                                .formatted(
                                        target.path(),
                                        PgMachineSettings.KEEP_KEY,
                                        PgMachineSettings.KEEP_ALL,
                                        server.file()));
            }
            target.requireWritable(replaced);
        }
    }

    /** The files outside the data folder that {@link #install} will write or delete. */
    List<Path> replaced() {
        return replaced;
    }

    /** Whether the server gets the files of a {@link PgStoredConfig}. */
    boolean isFromBackup() {
        return wanted.isPresent();
    }

    private void adapt(PgConfig config) throws IOException {
        PgMachineSettings settings = new PgMachineSettings(config, own, server);
        if (base.hasForeignOrigin()) {
            settings.move(address);
        } else {
            settings.keepListed();
        }
        settings.warnings().forEach(base.monitor()::warn);
        adapted = settings.changed();
        String data = config.settings().get(DATA_SETTING);
        if (data == null ? target.isOutside() : !target.isDataFolder(data)) {
            config.set(DATA_SETTING, Optional.of(toRaw(target.data().path().toString())));
        }
    }

    private void requireValid(Map<String, String> settings, PgVersion version) throws IOException {
        ExternalProgram postgres = PgProgramLocator.best(server, "postgres", version);
        String lines = settings.entrySet().stream()
                .filter(setting -> !setting.getKey().equals(DATA_SETTING))
                .map(setting -> setting.getKey() + " = " + PgConfigSyntax.quote(setting.getValue()) + "\n")
                .collect(Collectors.joining());
        String answer = target.data()
                .tool("sh")
                .and("-c", CHECK_SCRIPT, "sh", postgres.executable().toString())
                .runForText(base.monitor(), fromRaw(lines));
        List<String> faults = new ArrayList<>();
        if (answer.endsWith(" failed")) {
            answer.lines()
                    .filter(line -> line.contains("LOG:"))
                    .forEach(line -> faults.add(line.replaceFirst(".*?LOG: +", "")));
            if (faults.isEmpty()) {
                faults.add(answer.lines().findFirst().orElse(""));
            }
        }
        for (String library : missingLibraries(settings, postgres.executable())) {
            faults.add("shared_preload_libraries names " + library + ", which is not installed");
        }
        if (!faults.isEmpty()) {
            throw JobFailed.refusal(
                    "The server would not start here with the configuration of this backup: %s. Nothing was restored. Install what is missing, or list the setting as '%s' in %s"
                            .formatted(NameListFormat.abbreviate(faults), PgMachineSettings.KEEP_KEY, server.file()));
        }
    }

    /** None if this cannot be told. */
    private List<String> missingLibraries(Map<String, String> settings, Path postgres) throws IOException {
        List<String> libraries =
                PgConfigSyntax.elements(fromRaw(settings.getOrDefault("shared_preload_libraries", "")));
        Path pgConfig = postgres.toRealPath().resolveSibling("pg_config");
        if (libraries.isEmpty() || settings.containsKey("dynamic_library_path") || !Files.isExecutable(pgConfig)) {
            return List.of();
        }
        String folder = target.data().run(pgConfig.toString(), "--pkglibdir");
        return libraries.stream()
                .filter(library -> {
                    Path file = Path.of(folder).resolve(library.replace("$libdir", folder));
                    return !Files.exists(file) && !Files.exists(Path.of(file + ".so"));
                })
                .toList();
    }

    /** Returns a suffix for the outcome message. */
    String summary() {
        String verb = base.dryRun() ? "would be" : "is";
        return (isFromBackup() && target.isOutside()
                        ? ". Its configuration in %s %s that of the backup".formatted(target.path(), verb)
                        : "")
                + (adapted.isEmpty() ? "" : ". Adapted to this machine: " + String.join(", ", adapted));
    }

    /** Writes the files durably. The data folder is restored, and still has its {@link PgStartGuard}. */
    void install() throws IOException {
        if (wanted.isPresent()) {
            for (Path folder : folders) {
                target.data().run("mkdir", "--parents", folder);
            }
            target.apply(target.changesFor(wanted.get()));
            return;
        }
        PgConfig config = target.config();
        Map<Path, PgConfig.File> before = config.files();
        config.editOnlyDataFolder();
        adapt(config);
        Map<Path, Optional<String>> changes = new LinkedHashMap<>();
        config.files().forEach((path, file) -> {
            if (!file.equals(before.get(path))) {
                changes.put(path, Optional.of(file.text()));
            }
        });
        target.apply(changes);
        Map<String, Path> needed = config.accessFiles();
        needed.remove("ident_file");
        needed.putAll(config.tlsFiles());
        needed.forEach((setting, path) -> {
            if (!before.containsKey(path)) {
                base.monitor()
                        .warn("The server does not start before it can read %s, which its %s names"
                                .formatted(path, setting));
            }
        });
    }
}
