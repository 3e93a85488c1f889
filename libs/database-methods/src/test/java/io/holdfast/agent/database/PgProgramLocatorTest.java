package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PgProgramLocatorTest {
    @Test
    void theServersOwnVersionComesFirstAndOlderOnesNever(@TempDir Path root) throws IOException {
        for (String folder : List.of("lib/postgresql/17", "lib/postgresql/9.6", "pgsql-15", "lib/postgresql16")) {
            Files.createDirectories(root.resolve("usr").resolve(folder));
        }
        assertThat(PgProgramLocator.installedFolders(root, PgVersion.parse("15.18 (Debian 15.18-0+deb12u1)")))
                .map(folder -> root.relativize(folder).toString())
                .containsExactly("usr/pgsql-15/bin", "usr/lib/postgresql16/bin", "usr/lib/postgresql/17/bin");
        assertThat(PgProgramLocator.installedFolders(root, PgVersion.parse("pg_dump (PostgreSQL) 9.5.4")))
                .hasSize(4)
                .startsWith(root.resolve("usr/lib/postgresql/9.6/bin"));
        assertThat(PgProgramLocator.installedFolders(root, PgVersion.parse("19beta1")))
                .isEmpty();
    }
}
