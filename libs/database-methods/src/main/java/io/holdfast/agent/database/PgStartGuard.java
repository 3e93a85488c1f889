package io.holdfast.agent.database;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps everybody else from starting a data folder that is being restored, or is a warm copy. It takes the place of {@code
 * postgresql.auto.conf}, which every server reads last, wherever its configuration is. The original is set aside, also because it
 * may hold recovery targets, commands and paths.
 */
record PgStartGuard(PgDataFolder folder) {
    static final String FILE = "postgresql.auto.conf";
    private static final String ASIDE_SUFFIX = ".holdfast";

    /** The option of {@code tar} that unpacks the original under its other name. */
    static final String TAR_OPTION = "--transform=s,^\\(\\./\\)\\?postgresql\\.auto\\.conf$,&" + ASIDE_SUFFIX + ",";

    /** A server ends before it touches any data, and prints this path. The private server overrides it. */
    private static final String SETTING =
            "hba_file = '/dev/null/This folder is a warm copy or an unfinished restore. Finish it with holdfast restore'";

    /** @param token tells this folder from any other that may later have its path */
    void place(String token) throws IOException {
        folder.write(file(), "# " + token + "\n" + SETTING + "\n");
        folder.run("sh", "-ec", "umask 077; touch \"$1\"; shift; sync \"$@\"", "sh", aside(), file(), folder.path());
    }

    boolean isPlaced(String token) throws IOException {
        return Files.isRegularFile(file())
                && folder.run("head", "--bytes=1024", file()).lines().toList().equals(List.of("# " + token, SETTING));
    }

    /** Puts the original back, with more lines. */
    void lift(String lines) throws IOException {
        folder.run(
                "sh",
                "-ec",
                "umask 077; printf '\\n%s\\n' \"$1\" >>\"$2\"; sync \"$2\"; mv \"$2\" \"$3\"",
                "sh",
                lines,
                aside(),
                file());
    }

    /** Whether the folder has a guard, whoever's it is. */
    boolean isPresent() {
        return Files.exists(aside());
    }

    /** Where a file of the folder is while the guard stands. */
    Path behind(Path file) {
        return file.equals(file()) && isPresent() ? aside() : file;
    }

    private Path aside() {
        return Path.of(file() + ASIDE_SUFFIX);
    }

    private Path file() {
        return folder.path().resolve(FILE);
    }
}
