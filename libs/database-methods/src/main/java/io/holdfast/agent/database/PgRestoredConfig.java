package io.holdfast.agent.database;

import com.google.common.primitives.Longs;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Adds the configuration files that a restored data folder needs to start. */
final class PgRestoredConfig {
    /** Where the files of {@link PgStoredConfig} go that the server does not get. No server reads them there: they name the original's data folder, port and archive. */
    private static final String ORIGINAL_CONFIG_FOLDER = "original-config";

    /** The port of a copy in a new folder. Not the default, where clients expect the original server. */
    static final String SPARE_PORT = "15432";

    /** The setting that names the restore. A later base backup reports it, which shows that the server has the restored data. */
    private static final String RESTORED_BY_SETTING = "holdfast.restored_by";

    private static final String NO_SUBSCRIPTIONS = "max_logical_replication_workers = 0";

    private PgRestoredConfig() {}

    /** Reports the restore that made a server's data folder, if any. */
    static void reportRestore(PgClientRunner postgres, JobMonitor monitor) throws IOException {
        if (postgres.version().atLeast(10)) {
            postgres.sql(monitor, "SELECT current_setting('" + RESTORED_BY_SETTING + "', true)")
                    .lines()
                    .limit(1)
                    .forEach(monitor::reportRestoredBy);
        }
    }

    /**
     * Writes the files durably, and then lets the server be started.
     *
     * @param inPlace empty for a copy in a new folder, which may run beside the original
     * @param requiredSettings the settings that the data needs
     * @param hasSubscriptions whether a database of the folder has an enabled subscription
     * @return a suffix for the outcome message
     */
    static String write(
            PgDataFolder folder,
            StoredDump base,
            Optional<PgServerConfig> inPlace,
            List<String> requiredSettings,
            boolean hasSubscriptions)
            throws IOException {
        String summary = "";
        if (inPlace.filter(PgServerConfig::isFromBackup).isEmpty()) {
            if (inPlace.filter(config -> config.target().isOutside()).isEmpty()) {
                String port = inPlace.isEmpty()
                        ? SPARE_PORT
                        : folder.server().get("port").orElse("5432");
                summary = addMissingFiles(folder, base, port, requiredSettings);
            }
            summary += addOriginals(folder, base);
        }
        List<String> overrides = new ArrayList<>();
        if (inPlace.isPresent()) {
            inPlace.get().install();
            summary += inPlace.get().summary();
        } else {
            overrides.addAll(List.of("archive_mode = off", "synchronous_standby_names = ''"));
            summary += ". Its postgresql.auto.conf turns archiving and synchronous standbys off";
        }
        if (hasSubscriptions) {
            overrides.add(NO_SUBSCRIPTIONS);
            folder.monitor()
                    .warn(
                            "This server has subscriptions, which '%s' in postgresql.auto.conf stops. They would skip the changes since the restored moment, and take later ones away from the original. Create them anew before you remove that line"
                                    .formatted(NO_SUBSCRIPTIONS));
        }
        overrides.add(RESTORED_BY_SETTING + " = '" + base.job() + "'");
        folder.run("sync", folder.walFolder(), folder.path());
        new PgStartGuard(folder).lift(String.join("\n", overrides));
        folder.run("sync", folder.path());
        return summary;
    }

    private static String addMissingFiles(
            PgDataFolder folder, StoredDump base, String port, List<String> requiredSettings) throws IOException {
        List<String> settings = new ArrayList<>(List.of("port = " + port));
        requiredSettings.forEach(setting -> settings.add(setting.replace("=", " = ")));
        String summary = "";
        if (writeIfAbsent(folder, "postgresql.conf", String.join("\n", settings) + "\n")) {
            summary += ". Its postgresql.conf is new, and says only " + String.join(", ", settings);
        }
        if (writeIfAbsent(folder, "pg_hba.conf", "local all all peer\nlocal replication all peer\n")) {
            summary += ". Its pg_hba.conf is new, and lets in local users only";
        }
        writeIfAbsent(folder, "pg_ident.conf", "");
        if (!summary.isEmpty() && PgStoredConfig.outsideFileNames(base).isEmpty()) {
            folder.monitor()
                    .warn(
                            "This backup lacks the configuration that was outside the data folder. Restore it from a backup of its own folder, as /etc/postgresql");
        }
        return summary;
    }

    private static String addOriginals(PgDataFolder folder, StoredDump base) throws IOException {
        List<String> names = PgStoredConfig.outsideFileNames(base);
        if (names.isEmpty()) {
            return "";
        }
        Path aside = folder.path().resolve(ORIGINAL_CONFIG_FOLDER);
        folder.createFolder(aside);
        for (String name : names) {
            base.pipeTo(
                    PgStoredConfig.STREAM_PREFIX + name,
                    folder.writer(aside.resolve(name)).and("conv=fsync"));
        }
        folder.run("sync", aside);
        return ". The original's %s are in %s, and not in use: copy what you need, but not data_directory or other paths of the original"
                .formatted(String.join(", ", names), aside);
    }

    /**
     * Raises the settings that are lower than the data needs, and warns of those that would keep the server from working.
     *
     * @param requiredSettings as {@code name=value}
     * @return a suffix for the outcome message
     */
    static String check(PgDataFolder folder, ExternalProgram postgres, List<String> requiredSettings)
            throws IOException {
        try {
            String used = setting(folder, postgres, "data_directory");
            if (!Files.exists(Path.of(used)) || !Files.isSameFile(Path.of(used), folder.path())) {
                folder.monitor()
                        .warn(
                                "The restored postgresql.conf sets data_directory = '%s', so it would start the server of that folder. Remove the setting, or move the copy there"
                                        .formatted(used));
                return "";
            }
            String standbys = setting(folder, postgres, "synchronous_standby_names");
            if (!standbys.isEmpty()) {
                folder.monitor()
                        .warn(
                                "The restored configuration sets synchronous_standby_names = '%s', so every write waits until that standby is connected. Make the standby anew, or clear the setting"
                                        .formatted(standbys));
            }
            return raiseSettings(folder, postgres, requiredSettings);
        } catch (JobFailed e) {
            folder.monitor()
                    .warn("The restored configuration does not work here. Correct it before you start the server. "
                            + e.getMessage());
            return "";
        }
    }

    /** The configuration is that of the base backup, and the replayed WAL may be of a server that was started with more. */
    private static String raiseSettings(PgDataFolder folder, ExternalProgram postgres, List<String> requiredSettings)
            throws IOException {
        List<String> raised = new ArrayList<>();
        for (String required : requiredSettings) {
            String[] pair = required.split("=", 2);
            String present = setting(folder, postgres, pair[0]);
            Long number = Longs.tryParse(pair[1]);
            if (number == null ? present.equals("off") : Long.parseLong(present) < number) {
                raised.add(pair[0] + " = " + pair[1]);
            }
        }
        if (raised.isEmpty()) {
            return "";
        }
        folder.writer(folder.path().resolve(PgStartGuard.FILE))
                .and("oflag=append", "conv=notrunc,fsync")
                .runForText(folder.monitor(), String.join("\n", raised) + "\n");
        return ". Its data needs " + String.join(", ", raised) + ", which postgresql.auto.conf now says";
    }

    private static String setting(PgDataFolder folder, ExternalProgram postgres, String name) throws IOException {
        return postgres.and("-D", folder.path().toString(), "-C", name).runForText(folder.monitor(), "");
    }

    /** Returns whether the file was written. */
    private static boolean writeIfAbsent(PgDataFolder folder, String name, String content) throws IOException {
        boolean missing = !Files.exists(folder.path().resolve(name));
        if (missing) {
            folder.writer(folder.path().resolve(name)).and("conv=fsync").runForText(folder.monitor(), content);
        }
        return missing;
    }
}
