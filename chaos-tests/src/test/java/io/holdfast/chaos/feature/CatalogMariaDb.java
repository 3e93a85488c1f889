package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.kit.ClusterWaits;
import io.holdfast.drill.process.ClusterProcesses;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A MariaDB server with an empty database for a catalog. It ends with the cluster's processes. */
final class CatalogMariaDb {
    private CatalogMariaDb() {}

    /** Returns the database's JDBC URL. Its user is {@code holdfast}. */
    static String start(ClusterProcesses processes, Path folder, String host, String password) throws Exception {
        Path data = folder.resolve("mariadb");
        Path init = Files.writeString(folder.resolve("init.sql"), """
                        CREATE DATABASE holdfast;
                        CREATE USER holdfast IDENTIFIED BY '%s';
                        GRANT ALL ON holdfast.* TO holdfast;
                        """.formatted(password));
        String user = "--user=" + System.getProperty("user.name");
        Process install = processes
                .start(
                        "mariadb-install",
                        List.of("mariadb-install-db", "--no-defaults", "--datadir=" + data, user, "--skip-test-db"),
                        folder)
                .process();
        assertThat(install.waitFor())
                .as("%s", processes.logTail("mariadb-install", 20))
                .isZero();
        processes.start(
                "mariadb",
                List.of(
                        "/usr/sbin/mariadbd",
                        "--no-defaults",
                        "--datadir=" + data,
                        user,
                        "--bind-address=" + host,
                        "--port=13306",
                        "--socket=s.sock",
                        "--skip-name-resolve",
                        "--init-file=" + init,
                        "--innodb-buffer-pool-size=32M"),
                folder);
        ClusterWaits.until(
                Duration.ofMinutes(2),
                () -> String.join("\n", processes.logTail("mariadb", 20)),
                log -> log.contains("ready for connections"),
                () -> "MariaDB has not started");
        return "jdbc:mariadb://" + host + ":13306/holdfast";
    }
}
