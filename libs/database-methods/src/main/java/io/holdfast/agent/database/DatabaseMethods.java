package io.holdfast.agent.database;

import com.google.auto.service.AutoService;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.stream.ExecMethod;
import io.holdfast.agent.stream.MethodProvider;
import java.nio.file.Path;
import java.util.List;

/** The built-in backup methods for databases. */
@AutoService(MethodProvider.class)
public final class DatabaseMethods implements MethodProvider {
    @Override
    public List<Method> methods(Path home, String version) {
        return List.of(
                new ScratchTestMethod(new PostgresMethod(version, home), home),
                new ScratchTestMethod(new PgBaseBackupMethod(version, home), home),
                new PgWalMethod(version, home),
                new ScratchTestMethod(new MariaDbMethod("mariadb", version, home), home),
                new ScratchTestMethod(new MariaDbMethod("mysql", version, home), home),
                new ScratchTestMethod(new SqliteMethod(version, home), home),
                new ExecMethod("exec", version, home),
                new ExecMethod("rman", version, home));
    }
}
