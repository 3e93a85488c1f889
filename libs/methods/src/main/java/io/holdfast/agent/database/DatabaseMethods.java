package io.holdfast.agent.database;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.stream.ExecMethod;
import java.nio.file.Path;
import java.util.List;

/** The built-in backup methods for databases. */
public final class DatabaseMethods {
    private DatabaseMethods() {}

    /** @param home the agent's folder */
    public static List<Method> methods(Path home, String version) {
        return List.of(
                new PostgresMethod(version, home),
                new PgBaseBackupMethod(version, home),
                new PgWalMethod(version, home),
                new MariaDbMethod("mariadb", version, home),
                new MariaDbMethod("mysql", version, home),
                new SqliteMethod(version, home),
                new ExecMethod("exec", version, home),
                new ExecMethod("rman", version, home));
    }
}
