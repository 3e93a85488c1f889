package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PgConfigTest {
    private static final Path MAIN = Path.of("/old/etc/postgresql.conf");

    @TempDir
    Path home;

    private static PgConfig config(Map<String, String> files) throws IOException {
        PgConfig.Reader reader = new PgConfig.Reader() {
            @Override
            public Optional<String> read(Path file) {
                return Optional.ofNullable(files.get(file.toString()));
            }

            @Override
            public List<Path> list(Path folder) {
                return files.keySet().stream().map(Path::of).toList();
            }
        };
        return PgConfig.read(reader, MAIN, Path.of("/old/data"), Map.of());
    }

    private DatabaseConnectionConfig server() throws IOException {
        return DatabaseConnectionConfig.forServer(home, PgClientRunner.KIND, "main");
    }

    @Test
    void theLastLineCountsInTheOrderOfTheServer() throws IOException {
        PgConfig config = config(Map.of(
                MAIN.toString(),
                "a = 1\nB 1 # c = 1\ninclude_dir 'd'\nc = 'it''s #\\''\r\ninclude 'postgresql.conf'\n#d = 1",
                "/old/etc/d/2.conf",
                "a = 3\nc = 3",
                "/old/etc/d/1.conf",
                "a = 2\nb = 2",
                "/old/etc/d/3.off",
                "a = 4",
                "/old/data/postgresql.auto.conf",
                "b = '5'"));

        assertThat(config.settings()).isEqualTo(Map.of("a", "3", "b", "5", "c", "it's #'"));
    }

    @Test
    void rulesOfAccessReferToFilesOutsideCommentsAndQuotes() {
        assertThat(PgConfigSyntax.accessIncludes("""
                        include_dir "rules d"
                        host a,@dbs @users ::1/128 ldap ldapsuffix=" @example.org" # @old
                        host all me@example.org ::1/128 gss
                        """))
                .extracting(PgConfigSyntax.Entry::value)
                .containsExactly("rules d", "dbs", "users");
    }

    @Test
    void aSecondMoveTakesTheFirstBack() throws IOException {
        String original =
                "archive_mode = on\narchive_command = 'cp %p /a/%f' # nightly\nsynchronous_standby_names = 's1'\n";
        PgConfig config = config(Map.of(MAIN.toString(), original));
        Map<String, String> atHome = config.settings();

        PgMachineSettings away = new PgMachineSettings(config, Map.of("archive_command", "true"), server());
        away.move("127.0.0.1");
        assertThat(config.settings()).isEqualTo(Map.of("archive_command", "true"));
        assertThat(away.warnings()).hasSize(2);

        PgMachineSettings back = new PgMachineSettings(config, atHome, server());
        back.move("127.0.0.1");
        assertThat(config.files().get(MAIN).text()).isEqualTo(original);
        assertThat(back.warnings()).isEmpty();
    }

    @Test
    void aBackupChoosesNoPathOutsideTheServersFolders() throws IOException {
        PgConfig config = config(Map.of(
                MAIN.toString(),
                "include '../../../none/job'\ninclude 'holdfast-outside/../../../none/x'\nhba_file = '/none/hba'\nssl = on\nssl_key_file = '/none/key'",
                "/none/job",
                "",
                "/none/x",
                "",
                "/none/hba",
                "",
                "/none/key",
                ""));
        PgDataFolder data = new PgDataFolder(server(), home.resolve("data"), new JobMonitor((_, _, _) -> {}));
        Path etc = home.resolve("etc");

        Map<Path, String> files =
                new PgConfigRelocation(config, new PgConfigFolder(data, etc.resolve("postgresql.conf"))).files();

        assertThat(files.keySet()).hasSize(5).allMatch(path -> path.normalize().startsWith(etc));
        assertThat(files.get(etc.resolve("postgresql.conf"))).doesNotContain("'/none", "..");
    }
}
