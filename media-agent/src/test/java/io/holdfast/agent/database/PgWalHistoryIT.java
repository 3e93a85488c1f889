package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.PgTestServer.DEBIAN;
import static io.holdfast.agent.database.PgTestServer.NEWEST;
import static io.holdfast.agent.database.PgTestServer.OLDEST_SHIPPING;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Plays seeded sequences of events on a real server, and compares restores with the list of its commits. {@code -Dseeds=4,5} plays
 * others.
 */
class PgWalHistoryIT extends WalServers {
    private enum Event {
        BASE_BACKUP,
        RESTART,
        CRASH,
        TABLESPACE,
        /** The next job builds on an earlier piece, as DR does with what had reached it. */
        FAILOVER,
        /** The server is put back from a copy of its disk. */
        ROLLBACK,
        RESTORE_IN_PLACE,
        PROMOTION,
        LOST_SLOT,
        /** The next job can open none of the earlier backups. */
        NEW_KEYS
    }

    private static final Set<Event> HARMLESS =
            EnumSet.of(Event.BASE_BACKUP, Event.RESTART, Event.CRASH, Event.TABLESPACE);
    private static final String COMMITS = "SELECT DISTINCT n FROM t ORDER BY n";

    /** A backup, what it must give at a moment, and what at its end. */
    private record Point(Backup wal, Instant moment, List<String> atMoment, List<String> atEnd) {}

    private final List<String> played = new ArrayList<>();
    private final List<Point> points = new ArrayList<>();
    private final List<Backup> bases = new ArrayList<>();
    private final List<Backup> pieces = new ArrayList<>();
    private List<String> commits = new ArrayList<>();
    private List<String> commitsOfCopy;
    private Random random;
    private String version;
    private PgTestServer server;
    private int counter;

    static Stream<Integer> seeds() {
        return Stream.of(System.getProperty("seeds", "1,2,3").split(",")).map(Integer::valueOf);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void everyRestoreHasTheCommitsOfItsMoment(int seed) throws Exception {
        random = new Random(seed);
        version = List.of(OLDEST_SHIPPING, DEBIAN, NEWEST).get(seed % 3);
        List<Event> events = new ArrayList<>(List.of(Event.values()));
        events.addAll(List.of(Event.ROLLBACK, Event.RESTORE_IN_PLACE));
        Collections.shuffle(events, random);
        try (var started = server(version, "32MB")) {
            server = started;
            bases.add(base(server));
            copyDisk();
            ship(false);
            boolean mayBreak = false;
            for (Event event : events) {
                play(event);
                mayBreak |= !HARMLESS.contains(event);
                commit();
                if (random.nextInt(3) > 0) {
                    ship(mayBreak);
                    mayBreak = false;
                }
            }
            ship(mayBreak);
            for (Point point : points) {
                List<String> expected = restore(point);
                assertThat(ask(version, "copy", "postgres", COMMITS).lines()).isEqualTo(expected);
                client.sh("rm -r copy");
            }
        } catch (AssertionError e) {
            throw new AssertionError("-Dseeds=" + seed + " has played " + played, e);
        }
    }

    private void commit() throws IOException {
        server.sql(
                "postgres",
                "INSERT INTO t SELECT %d FROM generate_series(1, %d)"
                        .formatted(++counter, random.nextBoolean() ? 1 : 1 + random.nextInt(20_000)));
        commits.add(Integer.toString(counter));
    }

    /** Tablespaces are all in one folder, so that they are copied with the server. */
    private void copyDisk() throws IOException {
        server.restart("fast", "install -d -o postgres DATA.spaces; tar -cf DATA.tar DATA DATA.spaces");
        commitsOfCopy = List.copyOf(commits);
    }

    private void play(Event event) throws IOException {
        played.add(event.name());
        switch (event) {
            case BASE_BACKUP -> bases.add(base(server));
            case RESTART -> copyDisk();
            case CRASH -> server.restart("immediate", "true");
            case TABLESPACE -> {
                Path folder = client.dir.resolve(server.name + ".spaces/new");
                client.sh("install -d -o postgres " + folder);
                server.sql("postgres", "CREATE TABLESPACE s LOCATION '" + folder + "'; ALTER TABLE t SET TABLESPACE s");
            }
            case FAILOVER ->
                pieces.subList(Math.max(0, pieces.size() - 1), pieces.size()).clear();
            case ROLLBACK -> {
                server.restart("immediate", "rm -r DATA DATA.spaces; tar -xf DATA.tar");
                commits = new ArrayList<>(commitsOfCopy);
            }
            case RESTORE_IN_PLACE -> {
                commits = new ArrayList<>(restore(points.get(random.nextInt(points.size()))));
                server.restart("fast", "rm -r DATA; mv copy DATA");
            }
            case PROMOTION -> {
                server.restart("fast", "install -o postgres /dev/null DATA/standby.signal");
                server.run("pg_ctl promote -ws -D " + server.name);
            }
            case LOST_SLOT ->
                server.sql("postgres", "SELECT pg_logical_emit_message(true, '', repeat('x', 40000000)); CHECKPOINT");
            case NEW_KEYS -> {
                bases.clear();
                pieces.clear();
            }
        }
    }

    /** Runs a WAL job, and as the leader does, a base backup and another job if it asks for that. */
    private void ship(boolean mayBreak) throws Exception {
        played.add("ship");
        List<String> atMoment = List.copyOf(commits);
        Instant moment = moment();
        commit();
        Backup job = wal(
                server,
                Stream.of(pieces, bases)
                        .flatMap(list -> list.reversed().stream().limit(1))
                        .toArray(Backup[]::new));
        if (mayBreak && needsBase(job)) {
            play(Event.BASE_BACKUP);
            ship(false);
            return;
        }
        assertThat(job.outcome().getState())
                .as(job.outcome().getMessage())
                .isIn(
                        Outcome.State.COMPLETED,
                        mayBreak ? Outcome.State.COMPLETED_WITH_WARNINGS : Outcome.State.COMPLETED);
        pieces.add(job);
        points.add(new Point(job, moment, atMoment, List.copyOf(commits)));
    }

    /** Restores the moment or the end into the folder {@code copy}. @return the commits that it must have */
    private List<String> restore(Point point) {
        boolean toEnd = random.nextBoolean();
        String tablespaces = ",tablespaces:" + client.dir + "/" + server.name + ".spaces/" + ++counter;
        complete(client.restore(
                point.wal(), target(server, "copy") + tablespaces + (toEnd ? "" : ",until:" + point.moment())));
        return toEnd ? point.atEnd() : point.atMoment();
    }
}
