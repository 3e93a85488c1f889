package io.holdfast.node.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.database.MariaDbParsers;
import io.holdfast.agent.piece.JobFailed;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The parsers of what a MariaDB server writes, and so each of its users. */
final class MariaDbTargets {
    private static final Path LOGS = Path.of("../libs/database-methods/src/test/resources/binlogs");

    private static final String ROWS = """
            Binlog_snapshot_file\tbin.000002
            Binlog_snapshot_position\t4042
            begun\t0
            row\t0\tit's\\n\\\\\r\t0\t\\0\\tÿ\t0\tä\t0\t18446744073709551615\t0\t1234567.875
            row\t1\tNULL\t0\t\t1\tNULL\t1\tNULL\t0\t-0
            end\t0
            row\t0\tNULL
            end\t0
            """;

    private MariaDbTargets() {}

    static List<Target> all() throws IOException {
        byte[] xa = Files.readAllBytes(LOGS.resolve("xa"));
        byte[] packed = Files.readAllBytes(LOGS.resolve("packed"));
        return List.of(
                target("mariadb-binlog", MariaDbParsers::binlog, xa, packed),
                new Target(
                        "mariadb-own-binlog",
                        List.of(xa, packed),
                        Optional.empty(),
                        MariaDbParsers::ownBinlog,
                        Set.of(JobFailed.class, EOFException.class)),
                target("mariadb-rows", MariaDbParsers::rows, ROWS.getBytes(UTF_8)));
    }

    private static Target target(String name, Target.Parser parser, byte[]... samples) {
        return new Target(name, List.of(samples), Optional.empty(), parser, Set.of(JobFailed.class));
    }
}
