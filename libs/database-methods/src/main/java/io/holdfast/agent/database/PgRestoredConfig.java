package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Adds the configuration files that a restored data folder needs to start. */
final class PgRestoredConfig {
    /** Where the files of {@link PgExternalConfigFiles} go. No server reads them there: they name the original's data folder, port and archive. */
    private static final String ORIGINAL_CONFIG_FOLDER = "original-config";

    /** The port in the generated configuration of a copy in a new folder. Not the default, where clients expect the original server. */
    static final String SPARE_PORT = "15432";

    /** The setting that names the restore. A later base backup reports it, which shows that the server has the restored data. */
    private static final String RESTORED_BY_SETTING = "holdfast.restored_by";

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
     * @param requiredSettings the settings that the data needs
     * @return a suffix for the outcome message
     */
    static String write(
            PgDataFolder folder, StoredDump base, String port, List<String> requiredSettings)
            throws IOException {
        String summary = addFiles(folder, base, port, requiredSettings);
        folder.run("sync", folder.walFolder(), folder.path());
        new PgStartGuard(folder).lift(RESTORED_BY_SETTING + " = '" + base.job() + "'");
        folder.run("sync", folder.path());
        return summary;
    }

    private static String addFiles(
            PgDataFolder folder, StoredDump base, String port, List<String> requiredSettings)
            throws IOException {
        List<String> settings = new ArrayList<>(List.of("port = " + port));
        requiredSettings.forEach(setting -> settings.add(setting.replace("=", " = ")));
        String summary = "";
        if (writeIfAbsent(folder, "postgresql.conf", String.join("\n", settings) + "\n")) {
            summary += ". Its postgresql.conf is new, and says only " + String.join(", ", settings);
        }
        if (writeIfAbsent(
                folder, "pg_hba.conf", "local all all peer\nlocal replication all peer\n")) {
            summary += ". Its pg_hba.conf is new, and lets in local users only";
        }
        writeIfAbsent(folder, "pg_ident.conf", "");
        List<String> names = PgExternalConfigFiles.storedFileNames(base);
        if (names.isEmpty()) {
            if (!summary.isEmpty()) {
                folder.monitor()
                        .warn(
                                "This backup lacks the configuration that was outside the data folder. Restore it from a backup of its own folder, as /etc/postgresql");
            }
            return summary;
        }
        Path aside = folder.path().resolve(ORIGINAL_CONFIG_FOLDER);
        folder.createFolder(aside);
        for (String name : names) {
            base.pipeTo(
                    PgExternalConfigFiles.STREAM_PREFIX + name,
                    folder.writer(aside.resolve(name)).and("conv=fsync"));
        }
        folder.run("sync", aside);
        return summary
                + ". The original's %s are in %s, and not in use: copy what you need, but not data_directory or other paths of the original"
                        .formatted(String.join(", ", names), aside);
    }

    /** Warns if the restored configuration is invalid or points to another data folder. */
    static void check(PgDataFolder folder, ExternalProgram postgres) throws IOException {
        try {
            String used =
                    postgres.and("-D", folder.path().toString(), "-C", "data_directory")
                            .runForText(folder.monitor(), "");
            if (!Path.of(used).normalize().equals(folder.path().normalize())) {
                folder.monitor()
                        .warn(
                                "The restored postgresql.conf sets data_directory = '%s', so it would start the server of that folder. Remove the setting, or move the copy there"
                                        .formatted(used));
            }
        } catch (JobFailed e) {
            folder.monitor()
                    .warn(
                            "The restored configuration does not work here. Correct it before you start the server. "
                                    + e.getMessage());
        }
    }

    /** Returns whether the file was written. */
    private static boolean writeIfAbsent(PgDataFolder folder, String name, String content)
            throws IOException {
        boolean missing = !Files.exists(folder.path().resolve(name));
        if (missing) {
            folder.writer(folder.path().resolve(name))
                    .and("conv=fsync")
                    .runForText(folder.monitor(), content);
        }
        return missing;
    }
}
