package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.DurableFile;
import io.holdfast.agent.join.Token;
import io.holdfast.agent.stream.Dump;
import io.holdfast.agent.stream.Stored;
import io.holdfast.agent.stream.StreamMethod.Loading;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Remembers that a stranger's dump was loaded into a database, so that this client's own dumps of it count as a stranger's, too.
 * What a thief has put there would else run as a superuser in their restore. The mark is a file of the agent: nothing in the
 * database can take it away.
 */
final class Guests {
    private final Path file;
    private final String database;

    /**
     * The mark of one name, on all servers of a kind.
     *
     * @param home the agent's folder
     */
    Guests(Path home, String kind, String database) {
        this.database = kind + "://" + database;
        this.file = home.resolve("guests").resolve(Token.digest(this.database));
    }

    /** Says in a dump whether the database is marked. */
    void note(Dump dump) {
        if (Files.exists(file)) {
            dump.note(Stored.GUEST, "true");
        }
    }

    /** The same loading, which marks the database. One that the operator vouches for takes the mark away. */
    Loading marking(Loading loading) {
        return stored -> {
            boolean marks = stored.foreign() && !stored.dryRun() && !Files.exists(file);
            if (marks) {
                DurableFile.syncParent(Files.createDirectories(file.resolveSibling("")));
                DurableFile.write(file, (database + "\n").getBytes(UTF_8));
            }
            String done;
            try {
                done = loading.from(stored);
            } catch (IOException e) {
                if (marks) {
                    Files.delete(file);
                }
                throw e;
            }
            if (stored.trusted() && !stored.dryRun()) {
                Files.deleteIfExists(file);
            }
            return done;
        };
    }
}
