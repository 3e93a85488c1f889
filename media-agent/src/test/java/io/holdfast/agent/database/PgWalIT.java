package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Iterator;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shipped WAL at the agent, with the newest PostgreSQL and with a frozen sample. */
class PgWalIT extends DatabaseServers {
    private static PgTestServer server(String limit) throws IOException {
        PgTestServer server = PgTestServer.create(client, PgTestServer.NEWEST, "--wal-segsize=1");
        server.sql(
                "postgres",
                """
                ALTER SYSTEM SET max_slot_wal_keep_size = '%s'; ALTER SYSTEM SET min_wal_size = '2MB'; SELECT pg_reload_conf();
                CREATE ROLE copier LOGIN REPLICATION IN ROLE pg_read_all_stats; CREATE TABLE t (n int)\
                """
                        .formatted(limit));
        server.configure("user = copier\nscratch = $PWD");
        return server;
    }

    private static Backup base(PgTestServer server) {
        JobOrder.Builder order = client.order("pgbase://" + server.name);
        order.getBackupBuilder().setShipWal(true);
        return new Backup(order.build(), client.fixture.run(order.build())).complete();
    }

    /** A job that is stopped after its first checkpoint. */
    private static Backup wal(PgTestServer server, Backup... earlier) {
        return wal(
                server,
                order -> {
                    var _ =
                            client.fixture
                                    .agent()
                                    .cancel(
                                            CancelRequest.newBuilder()
                                                    .setContext(order.getContext())
                                                    .setJob(order.getJob())
                                                    .build());
                },
                earlier);
    }

    private static Backup wal(
            PgTestServer server, Consumer<JobOrder> atCheckpoint, Backup... earlier) {
        AtomicBoolean first = new AtomicBoolean(true);
        JobOrder.Builder order = client.order("pgwal://" + server.name);
        ByteString pieces =
                ByteString.copyFrom(
                        Stream.of(earlier).map(one -> one.outcome().getPieceHeader()).toList());
        order.getBackupBuilder()
                .setPiece(WireCodec.bytes(Uuid7.of(Instant.now().toEpochMilli(), new Random())))
                .setLevel("log")
                .setBefore(pieces)
                .getFieldsBuilder()
                .setType("pgwal/log");
        order.setTicket(
                JobTickets.sign(
                        JobTickets.read(client.fixture.ticket(order, client.fixture.storageTls))
                                .toBuilder()
                                .setPieces(pieces)
                                .build(),
                        client.fixture.nodeTls));
        Iterator<JobEvent> events =
                Iterators.transform(
                        client.fixture.agent().run(order.build()),
                        event -> {
                            if (!event.getProgress().getCheckpoint().isEmpty()
                                    && first.getAndSet(false)) {
                                atCheckpoint.accept(order.build());
                            }
                            return event;
                        });
        return new Backup(order.build(), AgentFixture.collect(events));
    }

    private static void insert(PgTestServer server, int rows) throws IOException {
        server.sql("postgres", "INSERT INTO t SELECT generate_series(1, " + rows + ")");
    }

    private static String rows(Backup backup, String version, String copy, String parameters)
            throws IOException {
        complete(client.restore(backup, "pgbase://" + client.dir + "/" + copy + parameters));
        try (var restored = PgTestServer.start(client, version, copy)) {
            return restored.sql("postgres", "SELECT count(*) FROM t");
        }
    }

    @Test
    void eachJobGoesOnWhereTheLastHasEndedAndFromTheNewestBase() throws Exception {
        try (var server = server("1GB")) {
            String at = "?server:" + server.name;
            Backup base = base(server);
            insert(server, 50_000);
            Backup first = wal(server, base).complete();
            insert(server, 7);
            Instant moment = moment();
            insert(server, 50_000);
            Backup second = wal(server, first, base).complete();
            Backup newBase = base(server);
            insert(server, 100);
            Backup third = wal(server, wal(server, second, base).complete(), newBase).complete();

            assertThat(rows(second, PgTestServer.NEWEST, "moment", at + ",until:" + moment))
                    .isEqualTo("50007");
            assertThat(rows(third, PgTestServer.NEWEST, "end", at)).isEqualTo("100107");
            assertThat(
                            failed(
                                    client.restore(
                                            third,
                                            "pgbase://"
                                                    + client.dir
                                                    + "/early"
                                                    + at
                                                    + ",until:"
                                                    + moment)))
                    .contains("covers the time from");
            assertThat(client.sh("ls")).doesNotContain("holdfast-scratch");
        }
    }

    @Test
    void aSlotThatTheServerHasGivenUpIsReportedAsAGapUntilTheNextBase() throws Exception {
        try (var server = server("16MB")) {
            Backup base = base(server);
            Backup first = wal(server, base).complete();
            insert(server, 600_000);
            server.sql("postgres", "CHECKPOINT; SELECT pg_switch_wal(); CHECKPOINT");

            assertThat(failed(wal(server, first, base).run()))
                    .contains("there is a gap", "Back up this client");

            Backup newBase = base(server);
            insert(server, 1);
            assertThat(
                            rows(
                                    wal(server, first, newBase).complete(),
                                    PgTestServer.NEWEST,
                                    "healed",
                                    "?server:" + server.name))
                    .isEqualTo("600001");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"fast", "immediate"})
    void whatHadArrivedWhenTheServerStoppedIsStoredAndTheNextJobGoesOn(String mode)
            throws Exception {
        try (var server = server("1GB")) {
            String at = "?server:" + server.name;
            Backup base = base(server);
            Backup cut =
                    wal(
                            server,
                            _ -> {
                                try {
                                    insert(server, 30_000);
                                    server.sql(
                                            "postgres",
                                            "DO $$ DECLARE goal pg_lsn = pg_current_wal_flush_lsn(); BEGIN WHILE (SELECT max(flush_lsn) FROM pg_stat_replication) < goal LOOP PERFORM pg_stat_clear_snapshot(), pg_sleep(0.05); END LOOP; END $$");
                                    server.run("pg_ctl stop -ws -m " + mode + " -D " + server.name);
                                } catch (IOException e) {
                                    throw new UncheckedIOException(e);
                                }
                            },
                            base);
            var _ = PgTestServer.start(client, PgTestServer.NEWEST, server.name);
            insert(server, 1);

            assertThat(rows(cut, PgTestServer.NEWEST, mode + "1", at)).isEqualTo("30000");
            assertThat(rows(wal(server, cut, base).complete(), PgTestServer.NEWEST, mode + "2", at))
                    .isEqualTo("30001");
        }
    }

    /** The sample has the files of such a backup, made with Debian's PostgreSQL 15: one row in the base, and two in the WAL of two jobs. */
    @Test
    void theFrozenSampleRestores() throws Exception {
        Path sample =
                Path.of(
                        System.getProperty("holdfast.sources"),
                        "ops/frozen/samples/pgwal-0.3.tar.zst");
        client.sh("mkdir frozen; tar -C frozen -xf " + sample);
        JobOrder order = client.fixture.backupOrder(client.dir.resolve("frozen"), "full").build();

        assertThat(
                        rows(
                                new Backup(order, client.fixture.run(order)).complete(),
                                PgTestServer.DEBIAN,
                                "thawed",
                                ""))
                .isEqualTo("3");
    }
}
