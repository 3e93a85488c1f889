package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static io.holdfast.agent.database.PgTestServer.DEBIAN;
import static io.holdfast.agent.database.PgTestServer.NEWEST;
import static io.holdfast.agent.database.PgTestServer.OLDEST;
import static io.holdfast.agent.database.PgTestServer.OLDEST_SHIPPING;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.common.Waits;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores into a server's own folder, and the warm copy that follows the backups there. */
class PgWarmCopyIT extends WalServers {
    private static final String ONLY_WAL = "Only the WAL that the warm copy lacked";
    private static final String WHOLE = "The whole backup was read";

    /** A server {@code NAME} of the same agent, with the data folder {@code NAME.data}. */
    private record StandIn(String name, String version) {
        static StandIn of(PgTestServer server, String version) throws IOException {
            StandIn standIn = new StandIn(server.name + "dr", version);
            standIn.usePrograms(PgTestServer.programs(version));
            return standIn;
        }

        void usePrograms(String programs) throws IOException {
            client.sh("printf 'programs = %%s\\ndata-directory = %%s\\n' %s $PWD/%s > agent/databases/postgres@%s.conf"
                    .formatted(programs, folder(), name));
        }

        String folder() {
            return name + ".data";
        }

        String target(String flags) {
            return "pgbase://" + name + "?trusted" + flags;
        }

        Outcome warm(Backup backup) {
            return complete(client.restore(backup, target(",warm")));
        }

        Outcome handOver(Backup backup, String flags) {
            return complete(client.restore(backup, target(flags), ClientMachine::overwrite));
        }

        String rows() throws IOException {
            return ask(version, folder(), "postgres", "INSERT INTO t VALUES (0); SELECT count(*) - 1 FROM t");
        }

        String listing() throws IOException {
            return client.sh("find " + name + ".data* -printf '%p %s %C@\\n' | sort | md5sum");
        }

        String asOwner(String command) throws IOException {
            return client.sh("runuser -u postgres -- "
                    + PgTestServer.programs(version)
                    + "/"
                    + command.replace("DATA", folder()));
        }

        Optional<WarmCopy.State> state() throws IOException {
            try (WarmCopy record =
                    WarmCopy.open(client.dir.resolve("agent"), "pgbase://" + name, new JobMonitor((_, _, _) -> {}))) {
                return record.state();
            }
        }

        /** Why an update is refused, having changed nothing. */
        String inUse(Backup backup) throws IOException {
            AgentFixture.Run run = client.restore(backup, target(",warm"));
            assertThat(run.outcome.getReason()).isEqualTo("target-in-use");
            return failed(run);
        }

        /** Lets a script run in place of the private server, as its user; {@code real} starts that. */
        void interceptServer(String script) throws IOException {
            String programs = PgTestServer.programs(version);
            client.sh("mkdir -p %1$s.bin; ln -sf %2$s/pg_* %1$s.bin".formatted(name, programs));
            client.program(
                    name + ".bin/postgres",
                    "real() { %s/postgres \"$@\"; }\ncase \"$*\" in *recovery_target_action*) %s;; *) real \"$@\";; esac"
                            .formatted(programs, script));
            usePrograms("$PWD/" + name + ".bin");
        }
    }

    @Test
    void aPlanLeavesAFolderWithANetworkMountAlone() throws Exception {
        try (var server = server(DEBIAN, "1GB")) {
            StandIn standIn = StandIn.of(server, DEBIAN);
            assertThat(failed(client.restoreByPlanOnMount(
                            base(server), standIn.target(""), standIn.folder() + "/pg_wal")))
                    .contains("is the network mount nas:/export");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST_SHIPPING, DEBIAN, NEWEST})
    void theCopyFollowsByWalAloneAndIsHandedOver(String version) throws Exception {
        try (var server = server(version, "1GB")) {
            // Autovacuum would add 2 MB of WAL at any moment, which breaks the size check.
            server.sql("postgres", "ALTER SYSTEM SET autovacuum = off; SELECT pg_reload_conf()");
            StandIn standIn = StandIn.of(server, version);
            Backup base = base(server);
            assertThat(complete(client.restore(base, standIn.target(",warm"), order -> order.setDryRun(true)))
                            .getMessage())
                    .contains("would be restored");
            assertThat(client.dir.resolve(standIn.folder())).doesNotExist();
            assertThat(standIn.state()).isEmpty();
            long whole = standIn.warm(base).getSourceBytes();

            insert(server, 50_000);
            server.createTablespace("big");
            server.sql("postgres", "CREATE TABLE s TABLESPACE big AS SELECT 7; CHECKPOINT");
            Backup first = wal(server, base).complete();
            assertThat(standIn.warm(first).getMessage()).contains(ONLY_WAL);
            assertThat(standIn.asOwner("pg_controldata DATA"))
                    .contains(
                            "shut down in recovery",
                            server.sql("postgres", "SELECT checkpoint_lsn FROM pg_control_checkpoint()"))
                    .containsPattern("checkpoint's TimeLineID: +1\n");

            assertThat(standIn.warm(first).getSourceBytes()).isZero();
            insert(server, 1);
            Backup newerBase = base(server);
            Backup second = wal(server, first, base).complete();
            assertThat(standIn.warm(second).getMessage()).contains(ONLY_WAL);
            String before = standIn.listing();
            insert(server, 1);
            Backup third = wal(server, newerBase, second).complete();
            complete(client.restore(third, standIn.target(""), order -> order.setDryRun(true)));
            assertThat(complete(client.restore(third, standIn.target(",test"))).getMessage())
                    .contains("was loaded");
            assertThat(standIn.listing()).isEqualTo(before);
            assertThat(standIn.warm(third).getMessage()).contains(ONLY_WAL);
            assertThat(standIn.state().orElseThrow().complete()).isTrue();

            insert(server, 1);
            Outcome handOver = standIn.handOver(wal(server, newerBase, third).complete(), "");
            assertThat(handOver.getMessage()).contains(ONLY_WAL);
            assertThat(handOver.getSourceBytes()).isPositive().isLessThan(whole / 100);
            assertThat(standIn.state()).isEmpty();
            assertThat(standIn.rows()).isEqualTo("50003");
            assertThat(ask(version, standIn.folder(), "postgres", "TABLE s")).isEqualTo("7");
            assertThat(standIn.inUse(third)).contains("not a warm copy");
        }
    }

    @Test
    void aMomentAfterTheCopyIsReplayedAndOneBeforeItIsRestoredWhole() throws Exception {
        try (var server = server("1GB")) {
            StandIn standIn = StandIn.of(server, NEWEST);
            Backup base = base(server);
            insert(server, 1);
            Instant one = moment();
            insert(server, 1);
            Instant two = moment();
            insert(server, 1);
            Backup wal = wal(server, base).complete();

            complete(client.restore(wal, standIn.target(",warm,until:" + one)));
            assertThat(standIn.handOver(wal, ",until:" + two).getMessage()).contains(ONLY_WAL);
            assertThat(standIn.rows()).isEqualTo("2");

            client.sh("rm -r " + standIn.folder());
            standIn.warm(wal);
            assertThat(failed(client.restore(wal, standIn.target(",until:2020-01-01T00:00:00Z"))))
                    .contains("covers the time");
            assertThat(standIn.handOver(wal, ",until:" + one).getMessage()).contains(WHOLE, "It was past");
            assertThat(standIn.rows()).isEqualTo("1");
            assertThat(client.sh("ls -d " + standIn.folder() + ".*")).doesNotContain("holdfast");
        }
    }

    @Test
    void anOlderBackupOrAnotherHistoryRebuildsTheCopy() throws Exception {
        try (var server = server("1GB")) {
            StandIn standIn = StandIn.of(server, NEWEST);
            Backup base = base(server);
            server.restart("fast", "cp -a DATA DATA.copy");
            insert(server, 1);
            Backup older = wal(server, base).complete();
            insert(server, 1);
            standIn.warm(wal(server, older, base).complete());
            assertThat(standIn.warm(older).getMessage()).contains(WHOLE);

            server.restart("fast", "rm -r DATA; mv DATA.copy DATA");
            insert(server, 3000);
            server.createTablespace("big");
            server.sql("postgres", "CREATE TABLE s TABLESPACE big AS SELECT 7");
            Backup other = wal(server, base).complete();
            standIn.interceptServer("exit 1");
            String before = standIn.listing();
            assertThat(failed(client.restore(other, standIn.target(",warm")))).contains("exit code 1");
            assertThat(standIn.listing())
                    .as("a failed rebuild leaves the old copy")
                    .isEqualTo(before);
            standIn.usePrograms(PgTestServer.programs(NEWEST));
            assertThat(standIn.warm(other).getMessage()).contains(WHOLE, "another history");

            assertThat(standIn.handOver(other, "").getMessage()).contains(ONLY_WAL);
            assertThat(standIn.rows()).isEqualTo("3000");
            assertThat(ask(NEWEST, standIn.folder(), "postgres", "TABLE s")).isEqualTo("7");
        }
    }

    @Test
    void anInterruptedUpdateResumesAndALeftServerIsStopped() throws Exception {
        try (var server = server("1GB")) {
            StandIn standIn = StandIn.of(server, NEWEST);
            Backup base = base(server);
            standIn.warm(base);
            insert(server, 1);
            Backup first = wal(server, base).complete();
            insert(server, 1);
            Backup second = wal(server, first, base).complete();

            // The server outlives the job, and pauses at its target.
            standIn.interceptServer(
                    "(real \"$@\" --hot_standby=on --recovery_target_action=pause --max_worker_processes=8 >%s/left.log 2>&1 &); sleep 600"
                            .formatted(client.dir));
            JobOrder order = client.restoreOrder(first, standIn.target(",warm"), _ -> {});
            var interrupted = CompletableFuture.supplyAsync(() -> client.fixture.run(order));
            Waits.await().until(() -> client.sh("cat left.log || true").matches("(?s).*(pausing|shut down\\z).*"));
            cancel(order);
            assertThat(interrupted.get().outcome.getState()).isEqualTo(Outcome.State.CANCELLED);
            assertThat(standIn.state().orElseThrow().complete()).isFalse();
            assertThat(standIn.asOwner("pg_ctl status -D DATA")).contains("is running");

            standIn.usePrograms(PgTestServer.programs(NEWEST));
            assertThat(standIn.warm(second).getMessage()).contains(ONLY_WAL);
            standIn.handOver(second, "");
            assertThat(standIn.rows()).isEqualTo("2");
        }
    }

    @Test
    void anAccidentalStartFailsAndWhatOthersHaveDoneIsKept() throws Exception {
        try (var server = server("1GB")) {
            StandIn standIn = StandIn.of(server, NEWEST);
            insert(server, 1);
            Backup base = base(server);
            standIn.warm(base);

            assertThat(standIn.asOwner("pg_ctl start -w -D DATA -o \"-k $PWD -h ''\" || true"))
                    .contains("This folder is a warm copy", "database system is shut down");
            assertThat(standIn.warm(base).getMessage()).contains(ONLY_WAL);

            client.sh("echo note > " + standIn.folder() + "/base/1/note");
            String before = standIn.listing();
            assertThat(standIn.inUse(base)).contains("has written to base/1");
            assertThat(failed(client.restore(base, standIn.target("")))).contains("--overwrite");
            assertThat(standIn.listing()).isEqualTo(before);
            String aside = complete(client.restore(base, standIn.target(",warm"), ClientMachine::overwrite))
                    .getMessage()
                    .replaceAll(".* is kept for a week in (\\S+)", "$1");
            assertThat(client.sh("cat " + aside + "/base/1/note")).isEqualTo("note");

            client.sh("cd %s; rm recovery.signal postgresql.auto.conf".formatted(standIn.folder()));
            try (var _ = PgTestServer.start(client, NEWEST, standIn.folder())) {
                assertThat(standIn.inUse(base)).contains("A server runs");
                for (String flags : List.of("", ",warm")) {
                    assertThat(failed(client.restore(base, standIn.target(flags), ClientMachine::overwrite)))
                            .contains("A server runs");
                }
            }
            assertThat(standIn.inUse(base)).contains("has started or replaced");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST, NEWEST})
    void theOriginalsFolderIsKnownFromTheBackup(String version) throws Exception {
        try (var server = PgTestServer.create(client, version)) {
            server.sql("postgres", "CREATE TABLE t AS SELECT 1");
            Backup base = client.backup("pgbase://" + server.name).complete();
            String target = "pgbase://" + server.name;
            server.sql("postgres", "DROP TABLE t");
            assertThat(failed(client.restore(base, target, ClientMachine::overwrite)))
                    .contains("A server runs");
            assertThat(failed(client.restore(base, "pgbase://main"))).contains("is not known", "data-directory");

            server.run("pg_ctl stop -ws -m immediate -D " + server.name);
            client.sh("echo 1 > " + server.name + "/postmaster.pid"); // as after a crash
            assertThat(failed(client.restore(base, target))).contains("--overwrite");
            AgentFixture.Run warm = client.restore(base, target + "?warm", ClientMachine::overwrite);
            if (version.equals(OLDEST)) {
                assertThat(failed(warm)).contains("PostgreSQL 13 or later");
            } else {
                complete(warm);
            }
            assertThat(complete(client.restore(base, target, ClientMachine::overwrite))
                            .getMessage())
                    .contains(version.equals(OLDEST) ? "is kept for a week in" : ONLY_WAL);

            assertThat(client.sh("cat " + server.name + ".holdfast-old-*/postmaster.pid"))
                    .isEqualTo("1");
            var _ = PgTestServer.start(client, version, server.name);
            assertThat(server.sql("postgres", "INSERT INTO t VALUES (2); SELECT count(*) FROM t"))
                    .isEqualTo("2");
        }
    }

    @Test
    void debiansCommandStartsTheServerOnlyAfterTheHandOver() throws Exception {
        String debian = "PG_CLUSTER_CONF_ROOT=$PWD/etc ";
        String control = debian + "pg_ctlcluster --skip-systemctl-redirect " + DEBIAN + " shop ";
        String psql = "runuser -u postgres -- psql -XqAt -h $PWD/shop.run -p 5432 -c ";
        client.sh(
                "mkdir etc; install -d -o postgres shop.run; echo \"socket = $PWD/shop.run\" > agent/databases/postgres@shop.conf; "
                        + debian
                        + "pg_createcluster -d $PWD/shop -s $PWD/shop.run -l $PWD/shop.log -p 5432 -o listen_addresses= -o external_pid_file=$PWD/shop.pid "
                        + DEBIAN
                        + " shop -- -N; "
                        + control
                        + "start");
        try {
            client.sh(psql + "'CREATE TABLE t AS SELECT 1'");
            Backup base = client.backup("pgbase://shop").complete();
            client.sh(control + "stop");
            complete(client.restore(base, "pgbase://shop?warm", ClientMachine::overwrite));
            assertThat(client.sh(control + "start || true; cat shop.log")).contains("This folder is a warm copy");

            assertThat(complete(client.restore(base, "pgbase://shop")).getMessage())
                    .contains(ONLY_WAL);
            assertThat(client.sh(control + "start; " + psql + "'INSERT INTO t VALUES (2); SELECT count(*) FROM t'"))
                    .isEqualTo("2");
        } finally {
            client.sh(control + "stop -m immediate || true");
        }
    }

    @Test
    void aStandbysBackupInAMountPointIsRebuiltInPlace() throws Exception {
        try (var server = PgTestServer.create(client, NEWEST)) {
            server.sql("postgres", "CREATE TABLE t AS SELECT 1 n");
            Backup first = client.backup("pgbase://" + server.name).complete();
            insert(server, 1);
            server.restart("fast", "touch DATA/standby.signal; chown postgres DATA/standby.signal");
            Backup ofStandby = client.backup("pgbase://" + server.name).complete();
            StandIn standIn = StandIn.of(server, NEWEST);
            client.sh("mkdir %1$s; mount -t tmpfs -o size=300m,mode=700,uid=postgres data %1$s"
                    .formatted(standIn.folder()));
            try {
                standIn.warm(first);
                client.sh("mount -o remount,size=$(($(du -sm %1$s | cut -f1) + 4))m %1$s".formatted(standIn.folder()));
                assertThat(failed(client.restore(ofStandby, standIn.target(",warm"))))
                        .contains("its disk is full");
                client.sh("mount -o remount,size=300m " + standIn.folder());
                assertThat(standIn.warm(first).getMessage()).contains(ONLY_WAL);
                assertThat(standIn.warm(ofStandby).getMessage()).contains(WHOLE);
                assertThat(standIn.handOver(ofStandby, "").getMessage()).contains(ONLY_WAL);
                assertThat(standIn.rows()).isEqualTo("2");
                assertThat(failed(client.restore(first, standIn.target(""), ClientMachine::overwrite)))
                        .contains("mount point");
            } finally {
                client.sh("umount " + standIn.folder());
            }
        }
    }
}
