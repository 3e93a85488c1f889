package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Instant;
import java.util.Iterator;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Orders base backups, WAL jobs and their restores from the agent, as a leader would. */
abstract class WalServers extends DatabaseServers {
    static PgTestServer server(String limit) throws IOException {
        return server(PgTestServer.NEWEST, limit);
    }

    static PgTestServer server(String version, String limit) throws IOException {
        PgTestServer server = PgTestServer.create(client, version, "--wal-segsize=1");
        server.sql("postgres", """
                ALTER SYSTEM SET max_slot_wal_keep_size = '%s'; ALTER SYSTEM SET min_wal_size = '2MB'; SELECT pg_reload_conf();
                CREATE ROLE copier LOGIN REPLICATION IN ROLE pg_read_all_stats; CREATE TABLE t (n int)\
                """.formatted(limit));
        server.sql("postgres", "SELECT pg_switch_wal()"); // shows that the archiver works
        server.configure("user = copier\nscratch = $PWD");
        return server;
    }

    static Backup base(PgTestServer server) {
        return tryBase(server).complete();
    }

    static Backup tryBase(PgTestServer server) {
        JobOrder.Builder order = client.order("pgbase://" + server.name);
        order.getBackupBuilder().setShipWal(true);
        return new Backup(order.build(), client.fixture.run(order.build()));
    }

    /** A job that is stopped after its first checkpoint. */
    static Backup wal(PgTestServer server, Backup... earlier) {
        return wal(server, WalServers::cancel, earlier);
    }

    static void cancel(JobOrder order) {
        var _ = client.fixture
                .agent()
                .cancel(CancelRequest.newBuilder()
                        .setContext(order.getContext())
                        .setJob(order.getJob())
                        .build());
    }

    static Backup wal(PgTestServer server, Consumer<JobOrder> atCheckpoint, Backup... earlier) {
        AtomicBoolean first = new AtomicBoolean(true);
        JobOrder.Builder order = client.order("pgwal://" + server.name);
        ByteString pieces = ByteString.copyFrom(
                Stream.of(earlier).map(one -> one.outcome().getPieceHeader()).toList());
        order.getBackupBuilder()
                .setPiece(WireCodec.bytes(Uuid7.of(Instant.now().toEpochMilli(), new Random())))
                .setLevel("log")
                .setBefore(pieces)
                .getFieldsBuilder()
                .setType("pgwal/log");
        order.setTicket(JobTickets.sign(
                JobTickets.parseUnverified(client.fixture.ticket(order, client.fixture.storageTls)).toBuilder()
                        .setPieces(pieces)
                        .build(),
                client.fixture.nodeTls));
        Iterator<JobEvent> events = Iterators.transform(client.fixture.agent().run(order.build()), event -> {
            if (!event.getProgress().getCheckpoint().isEmpty() && first.getAndSet(false)) {
                atCheckpoint.accept(order.build());
            }
            return event;
        });
        return new Backup(order.build(), AgentFixture.collect(events));
    }

    static void insert(PgTestServer server, int rows) throws IOException {
        server.sql("postgres", "INSERT INTO t SELECT generate_series(1, " + rows + ")");
    }

    static String rows(Backup backup, String version, String copy, String parameters) throws IOException {
        complete(client.restore(backup, "pgbase://" + client.dir + "/" + copy + parameters));
        return ask(version, copy, "postgres", "SELECT count(*) FROM t");
    }

    static String target(PgTestServer server, String copy) {
        return "pgbase://" + client.dir + "/" + copy + "?server:" + server.name;
    }

    static boolean needsBase(Backup job) {
        return job.outcome().getState() == Outcome.State.FAILED
                && job.outcome().getTotals().getNeedsBaseBackup();
    }

    /** Starts a restored folder, and asks it. */
    static String ask(String version, String copy, String database, String query) throws IOException {
        try (var restored = PgTestServer.start(client, version, copy)) {
            return restored.sql(database, query);
        }
    }
}
