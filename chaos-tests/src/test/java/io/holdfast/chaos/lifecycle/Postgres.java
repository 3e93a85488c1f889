package io.holdfast.chaos.lifecycle;

import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.List;

/** A server of Debian's PostgreSQL whose data and only socket are in this folder. */
record Postgres(Path folder) {
    private static final Path VERSIONS = Path.of("/usr/lib/postgresql");

    Path data() {
        return folder.resolve("data");
    }

    void create() throws IOException {
        run("initdb", "-N", "-A", "trust", "--locale=C", "--wal-segsize=1", data());
        Files.writeString(
                data().resolve("postgresql.conf"),
                "listen_addresses = ''\nfsync = off\nshared_buffers = 8MB\nmax_slot_wal_keep_size = 1GB\n",
                StandardOpenOption.APPEND);
    }

    void start() throws IOException {
        run("pg_ctl", "start", "-D", data(), "-l", folder.resolve("log"), "-o", "-h '' -p 5432 -k " + folder);
    }

    void stop() throws IOException {
        if (Files.exists(data().resolve("postmaster.pid"))) {
            run("pg_ctl", "stop", "-D", data(), "-m", "immediate");
        }
    }

    /** A shell script that does what {@link #start} does. */
    String startScript() throws IOException {
        return "#!/bin/sh\nexec setpriv --reuid=postgres --regid=postgres --init-groups --reset-env %s start -D %s -l %3$s/log -o \"-h '' -p 5432 -k %3$s\"\n"
                .formatted(programs().resolve("pg_ctl"), data(), folder);
    }

    /** A shell script that succeeds if the server answers a query. */
    String checkScript() throws IOException {
        return "#!/bin/sh\nexec %s -Xq -U postgres -h %s -p 5432 -c 'SELECT 1'\n"
                .formatted(programs().resolve("psql"), folder);
    }

    /** A shell script that shuts the server down in order, if it runs. */
    String shutdownScript() throws IOException {
        return "#!/bin/sh\n[ -e %2$s/postmaster.pid ] || exit 0\nexec setpriv --reuid=postgres --regid=postgres --init-groups --reset-env %1$s stop -D %2$s -m fast\n"
                .formatted(programs().resolve("pg_ctl"), data());
    }

    private static Path programs() throws IOException {
        return Collections.max(MoreFiles.listFiles(VERSIONS)).resolve("bin");
    }

    String sql(String statement) throws IOException {
        return run("psql", "-XqAt", "-h", folder, "-p", 5432, "-c", statement);
    }

    /** Starts the server for one query. */
    String queryStopped(String query) throws IOException {
        start();
        try {
            return sql(query);
        } finally {
            stop();
        }
    }

    private static String run(String program, Object... arguments) throws IOException {
        Path bin = programs();
        return Commands.system(
                "setpriv",
                "--reuid=postgres",
                "--regid=postgres",
                "--init-groups",
                "--reset-env",
                bin.resolve(program),
                List.of(arguments));
    }
}
