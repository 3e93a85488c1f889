package io.holdfast.portal.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.common.config.PortalConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** With a private server from the system's package.  It lets everybody in. */
@Tag("slow")
class MariaDbJobStatsStoreTest extends JobStatsStoreContractTest {
    @TempDir
    static Path home;

    private static Process server;
    private static String url;

    @BeforeAll
    static void start() throws Exception {
        Optional<Path> program = find("mariadbd");
        Assumptions.assumeTrue(program.isPresent(), "mariadbd is not installed");
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        Path log = home.resolve("log");
        String data = "--datadir=" + home.resolve("data");
        String user = "--user=" + System.getProperty("user.name");
        Process install = new ProcessBuilder(
                        find("mariadb-install-db").orElseThrow().toString(),
                        "--no-defaults",
                        data,
                        user,
                        "--skip-test-db")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        assertThat(install.waitFor()).as(Files.readString(log)).isZero();
        server = new ProcessBuilder(
                        program.orElseThrow().toString(),
                        "--no-defaults",
                        "--skip-grant-tables",
                        data,
                        user,
                        "--port=" + port,
                        "--bind-address=127.0.0.1",
                        "--socket=" + home.resolve("socket"),
                        "--innodb-buffer-pool-size=32M")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        url = "jdbc:mariadb://127.0.0.1:" + port + "/";
        while (!Files.readString(log).contains("ready for connections")) {
            assertThat(server.waitFor(100, TimeUnit.MILLISECONDS))
                    .as(Files.readString(log))
                    .isFalse();
        }
    }

    private static Optional<Path> find(String name) {
        return Stream.of(("/usr/sbin:" + System.getenv("PATH")).split(":"))
                .map(folder -> Path.of(folder, name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    @AfterAll
    static void stop() throws InterruptedException {
        if (server != null) {
            server.destroyForcibly().waitFor();
        }
    }

    @Override
    Optional<PortalConfig.MariaDb> database(Path folder) throws IOException {
        return Optional.of(new PortalConfig.MariaDb(
                url + folder.getFileName().toString().replace('-', '_') + "?createDatabaseIfNotExist=true",
                "portal",
                Files.writeString(folder.resolve("password"), "")));
    }
}
