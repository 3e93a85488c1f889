package io.holdfast.chaos.feature;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * The example identifiers of docs/methods.md, at their real addresses, and a client of databases; the site is lost at the
 * end. A loop device stands for fibre channel, a script for {@code rman}, and a btrfs for the storage array. Needs root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class IdentifiersIT {
    private static final String ADDRESSES = "10.10.11.22 10.10.11.44 10.10.11.45 10.10.11.55 10.50.4.4 10.50.4.22";
    private static final String OUTPUT =
            "10.10.11.44:6543?WRITE:IP:10.10.11.45,dedupe,<backup catalog info>?/mtree/backup/<client-id>";
    private static final String OUTPUT_AT_DR =
            "10.50.4.4:3456?WRITE:IP:10.50.4.4,dedupe,<more params>?/mtree/backup/<client-id>";
    private static final String PG = "PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -1):$PATH; runuser -u postgres -- ";

    private static Path dir;
    private static SmallCluster cluster;
    private static PieceView own;

    @BeforeAll
    static void start() throws Exception {
        dir = Files.createTempDirectory("holdfast-identifiers-");
        sh("chmod 1777 .; for a in " + ADDRESSES + "; do ip address replace $a/32 dev lo; done");
        cluster = SmallCluster.atExampleAddresses();
        own = piece(cluster.backup());
    }

    @AfterAll
    static void stop() throws Exception {
        try (SmallCluster _ = cluster) {
            sh("set +e; "
                    + PG
                    + "pg_ctl stop -s -m immediate -D pg; mariadb-admin --no-defaults -S maria.sock shutdown;"
                    + " umount array; losetup -d $(readlink fc0); true");
        } finally {
            sh("for a in " + ADDRESSES + "; do ip address del $a/32 dev lo; done");
            SmallCluster.deleteTree(dir);
        }
    }

    /** Runs a script that must succeed, and answers what it said. {@code $AGENTS} has the agents' folders. */
    private static String sh(String script) throws IOException {
        ProcessBuilder shell = new ProcessBuilder("sh", "-ec", "PATH=$PATH:/usr/sbin:/sbin; umask 022; " + script)
                .directory(dir.toFile())
                .redirectErrorStream(true);
        if (cluster != null) {
            shell.environment()
                    .put("AGENTS", cluster.folder.resolve("cluster/agents").toString());
        }
        Process process = shell.start();
        String said = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.onExit().join().exitValue())
                .as("%s: %s", script, said)
                .isZero();
        return said.strip();
    }

    private static void program(String agent, String name, String script) throws IOException {
        sh("p=$AGENTS/%s/data/exec/%s; mkdir -p ${p%%/*}; cat > $p <<'END'\n#!/bin/sh -e\n%s\nEND\nchmod 755 $p"
                .formatted(agent, name, script));
    }

    private static PieceView piece(UUID id) throws Exception {
        return cluster.holdfast.pieces().stream()
                .filter(p -> p.piece().equals(id))
                .findFirst()
                .orElseThrow();
    }

    private static JobView newest() throws Exception {
        return cluster.holdfast.jobs().getFirst();
    }

    private static String filled(String printed, UUID client) {
        return printed.replaceAll("<backup catalog info>|<more params>", "catalog:" + own.originCatalog())
                .replace("<client-id>", client.toString());
    }

    /** Runs a backup, whose job must have the identifiers that were typed. */
    private static PieceView run(String input, UUID client) throws Exception {
        cluster.says(0, "job", "run", input, filled(OUTPUT, client));
        JobView job = newest();
        assertThat(job.identifiers().getFirst().input().logical()).isEqualTo(input.replace(' ', ','));
        assertThat(job.identifiers().getFirst().output().logical().replace(",piece:" + job.piece(), ""))
                .isEqualTo(filled(OUTPUT, client));
        return piece(job.piece());
    }

    private static void restore(PieceView piece, String output) {
        cluster.says(0, "job", "run", "10.10.11.44:6543?READ:piece:" + piece.piece(), output);
    }

    @Test
    @Order(1)
    @Tag("gate")
    void aFolderIsReadOfADeviceAndOfAnotherSystem() throws Exception {
        sh("""
                mkdir -p lun/xyz nas/xyz; echo by fibre > lun/xyz/a; echo by proxy > nas/xyz/a
                mkfs.ext4 -q -d lun lun.img 16M; ln -s $(losetup --find --show lun.img) fc0
                cat > $AGENTS/crit-local/data/volumes <<END
                fc0          $PWD/fc0  ext4  noload
                10.10.11.99  $PWD/nas  none  bind,rw
                END
                """);
        String printed = "10.10.11.22:3456?READ:<what device or IP to use for read, etc>?/xyz";
        PieceView byDevice = run(printed.replaceAll("<.*>", "device:fc0"), own.client());
        PieceView byProxy = run(printed.replaceAll("<.*>", "IP:10.10.11.99"), own.client());
        assertThat(byDevice.dataPiece()).isEqualTo("files:///xyz?device:fc0");
        restore(byDevice, "10.10.11.22:3456?WRITE?" + dir + "/of-device");
        restore(byProxy, "10.10.11.22:3456?WRITE:IP:10.10.11.99?/copy");
        assertThat(sh("cat of-device/a nas/copy/a")).isEqualTo("by fibre\nby proxy");
        assertThat(cluster.holdfast.execute("ls", "crit:/xyz").err())
                .as("they are not the client's own")
                .contains("no backup of /xyz");

        sh("debugfs -w -R 'feature needs_recovery' fc0");
        assertThat(cluster.says(
                        6, "job", "run", printed.replaceAll("<.*>", "device:fc0"), filled(OUTPUT, own.client())))
                .contains("another machine has this volume mounted");
        PieceView torn = piece(newest().piece());
        assertThat(torn.optional()).containsEntry("leftOut", "1");
        var bare = cluster.holdfast.execute(
                "extract",
                torn.piece().toString(),
                "--target",
                dir + "/torn",
                "--passphrase-file",
                cluster.passphrase.toString(),
                "--store",
                cluster.folder + "/cluster/nodes/l1/data/store");
        assertThat(bare.exit()).isEqualTo(6);
        assertThat(bare.err()).contains("another machine has this volume mounted");
    }

    @Test
    @Order(2)
    @Tag("gate")
    void anOutputIsObeyedOrRefused() {
        String output = filled(OUTPUT, own.client());
        for (String wrong : new String[] {
            output.replace(".44", ".46"),
            output.replace(".45", ".46"),
            output.replace("catalog:", "catalog:x"),
            output.replace("dedupe", "tape"),
            filled(OUTPUT, new UUID(1, 2))
        }) {
            CliDriver.Result said =
                    cluster.holdfast.execute("job", "run", "10.10.11.22:3456?READ?" + cluster.source, wrong);
            assertThat(said.err()).contains("go to " + output, "nothing was started");
        }
    }

    @Test
    @Order(3)
    void oracleIsReadByRman() throws Exception {
        program("crit-local", "rman/backup", "echo \"backup set of $HOLDFAST_WHAT, $*\"");
        program("crit-local", "rman/restore", "cat > " + dir + "/$HOLDFAST_WHAT");
        sh("echo level=0 > $AGENTS/crit-local/data/exec/rman/parameters");
        String printed = "10.10.11.22:3456?READ:rman params?DB name or table name..";
        PieceView piece =
                run(printed.replace("params", "level=0").replace("DB name or table name..", "ORCL"), own.client());
        assertThat(piece.type()).isEqualTo("rman/full");
        restore(piece, "10.10.11.22:3456?WRITE:rman?COPY");
        assertThat(dir.resolve("COPY")).hasContent("backup set of ORCL, level=0");
        assertThat(cluster.says(
                        1,
                        "job",
                        "run",
                        printed.replace("DB name or table name..", "ORCL"),
                        filled(OUTPUT, own.client())))
                .contains("does not allow the parameter 'params'");
    }

    @Test
    @Order(4)
    void aProxyReadsASnapshotOfAnotherSystemsDisk() throws Exception {
        cluster.says(
                0,
                "client",
                "add",
                "proxy",
                "--address",
                "10.10.11.55:4444",
                "--source",
                "snap:///SN/.snap1?10.10.11.99,Disk1");
        cluster.launch.startAgent("proxy-local");
        sh("""
                truncate -s 200M array.img; mkfs.btrfs -q array.img; mkdir array; mount -o loop array.img array
                btrfs -q subvolume create array/Disk1; mkdir -p array/Disk1/SN $AGENTS/proxy-local/data; echo then > array/Disk1/a
                echo 10.10.11.99/Disk1 $PWD/array/Disk1 none bind > $AGENTS/proxy-local/data/volumes
                """);
        program(
                "proxy-local",
                "10.10.11.99/snap",
                "cd %s/array/$1; btrfs -q subvolume snapshot -r . .$2; echo later > a".formatted(dir));
        program("proxy-local", "10.10.11.99/unsnap", "btrfs -q subvolume delete %s/array/$1$2".formatted(dir));
        JobView first = cluster.holdfast.backup("proxy", false);
        assertThat(first.state()).as(first.message()).isEqualTo(JobView.State.COMPLETE);

        sh("echo now > array/Disk1/a");
        restore(
                run("10.10.11.55:4444?READ:snap,10.10.11.99,Disk1?/SN/.snap1", first.client()),
                "10.10.11.55:4444?WRITE?" + dir + "/of-snapshot");
        assertThat(sh("cat of-snapshot/a array/Disk1/a; ls -A array/Disk1/SN")).isEqualTo("now\nlater");
    }

    private static String pg(String database, String sql) throws IOException {
        return sh("runuser -u postgres -- psql -XqAt -h $PWD " + database + " -c \"" + sql + '"');
    }

    private static String maria(String sql) throws IOException {
        return sh("mariadb --no-defaults -S maria.sock -BN -e \"" + sql + '"');
    }

    @Test
    @Order(5)
    void databasesAreBackedUpAndRestoredAsDatabases() throws Exception {
        sh("""
                install -d -o postgres pg; install -d -o mysql maria
                $PGinitdb -N -D pg --auth=peer >/dev/null
                runuser -u postgres -- pg_ctl start -s -D pg -l pg/log -o "-k $PWD -h '' -F"
                small='--no-defaults --user=mysql --innodb-log-file-size=16M'
                mariadb-install-db $small --datadir=$PWD/maria --skip-test-db >/dev/null
                mariadbd $small --datadir=$PWD/maria --socket=$PWD/maria.sock --skip-networking --log-bin=bin --binlog-format=ROW >maria.log 2>&1 &
                until mariadb-admin --no-defaults -S maria.sock ping >/dev/null 2>&1; do kill -0 $!; sleep 0.2; done
                for data in $AGENTS/crit-*/data; do
                    mkdir $data/databases
                    echo socket = $PWD > $data/databases/postgres.conf; echo socket = $PWD/maria.sock > $data/databases/mariadb.conf
                done
                """.replace("$PG", PG));
        pg("postgres", "CREATE DATABASE orders");
        pg("orders", "CREATE TABLE t AS SELECT md5(i::text) FROM generate_series(1, 10000) i");
        maria("CREATE DATABASE shop; CREATE TABLE shop.t SELECT 1 AS x");

        cluster.says(
                0, "client", "set", "crit", "--yes", "--source", "postgres://orders", "--source", "mariadb://shop");
        PieceView both = piece(cluster.backup());
        assertThat(both.sources()).containsExactly("postgres://orders", "mariadb://shop");
        assertThat(cluster.says(0, "ls", "crit:postgres://orders")).contains("dump.pgdump");
        cluster.await(() -> cluster.says(0, "find", "dump.sql"), found -> found.contains("/mariadb:/shop/dump.sql"));
        cluster.says(0, "verify");

        cluster.says(0, "restore", "crit:postgres://orders", "--target", "postgres://copy");
        assertThat(pg("copy", "SELECT count(*) FROM t")).isEqualTo("10000");
        assertThat(cluster.says(1, "restore", "crit:mariadb://shop")).contains("Database shop exists");
        assertThat(cluster.holdfast
                        .execute("restore", "crit:mariadb://shop", "--target", "postgres://shop")
                        .err())
                .contains("not a backup of that method");
        assertThat(cluster.says(0, "restore", "crit:mariadb://shop", "--target", dir + "/dump"))
                .contains("only the dump's files of mariadb://shop");
        assertThat(dir.resolve("dump/dump.sql")).content().contains("INSERT INTO `t` VALUES (1)");

        // Somebody makes a mistake, and the backup that follows has the logs until just before it.
        maria("INSERT INTO shop.t VALUES (2)");
        Instant moment = Instant.now().plusSeconds(1).truncatedTo(ChronoUnit.SECONDS);
        cluster.await(Instant::now, now -> now.isAfter(moment.plusMillis(50)));
        maria("DELETE FROM shop.t");
        String[] until = {"restore", "crit:mariadb://shop", "--until", moment.toString(), "--overwrite"};
        assertThat(cluster.holdfast.execute(until).err()).contains("back up now");
        cluster.backup();
        cluster.says(0, until);
        assertThat(maria("SELECT * FROM shop.t")).isEqualTo("1\n2");
    }

    @Test
    @Order(6)
    void aBackupThatLacksADatabaseIsNoGoodOne() throws Exception {
        cluster.says(
                0,
                "client",
                "set",
                "crit",
                "--yes",
                "--source",
                cluster.source.toString(),
                "--source",
                "postgres://orders");
        UUID good = cluster.backup();
        cluster.says(0, "restore", "crit:" + cluster.source + "/d0", "--target", dir + "/d0");
        assertThat(dir.resolve("d0/file 0")).hasSameBinaryContentAs(cluster.source.resolve("d0/file 0"));

        pg("orders", "TRUNCATE t");
        assertThat(cluster.says(6, "backup", "crit")).contains("in postgres://orders", "has it lost data?");
        pg("postgres", "DROP DATABASE orders");
        assertThat(cluster.says(6, "backup", "crit")).contains("postgres://orders has failed", "no database orders");
        assertThat(cluster.says(0, "backups")).contains("postgres://orders (incomplete)");
        CliDriver.Result restored = cluster.holdfast.execute("restore", "crit:postgres://orders");
        assertThat(restored.err()).contains("id " + good, "skipped");
        assertThat(pg("orders", "SELECT count(*) FROM t")).isEqualTo("10000");
    }

    @Test
    @Order(7)
    void allGoesOnAtDr() throws Exception {
        cluster.says(0, "client", "set", "crit", "--yes", "--source", "postgres://orders");
        assertThat(piece(cluster.backup()).type()).isEqualTo("postgres/full");
        cluster.awaitStatus(s -> s.unprotectedPieces() == 0);
        assertThat(cluster.holdfast.rehearse().samples())
                .isNotEmpty()
                .allMatch(sample -> sample.problems().isEmpty());

        cluster.loseLocalSiteAndFailOver();
        pg("postgres", "DROP DATABASE orders");
        CliDriver.Result refused = cluster.holdfast.execute("restore", "crit:postgres://orders");
        assertThat(refused.exit()).as(refused.toString()).isEqualTo(1);
        assertThat(refused.toString()).contains("another machine", "--target 'postgres://orders?trusted'");
        CliDriver.Result beside =
                cluster.holdfast.execute("restore", "crit:postgres://orders", "--target", "postgres://orders?trusted");
        assertThat(beside.exit()).as(beside.toString()).isEqualTo(1);
        assertThat(beside.toString()).contains("other databases (copy)", ",shared");
        cluster.says(0, "restore", "crit:postgres://orders", "--target", "postgres://orders?trusted,shared");
        assertThat(pg("orders", "SELECT count(*) FROM t")).isEqualTo("10000");

        for (String output : new String[] {OUTPUT, OUTPUT_AT_DR}) {
            cluster.says(0, "job", "run", "10.10.11.22:3456?READ:postgres?orders", filled(output, own.client()));
            JobView job = newest();
            assertThat(job.identifiers().getFirst().output().physical().replace(",piece:" + job.piece(), ""))
                    .isEqualTo(filled(OUTPUT_AT_DR, own.client()));
        }
    }
}
