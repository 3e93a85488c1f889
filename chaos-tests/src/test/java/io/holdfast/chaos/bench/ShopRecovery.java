package io.holdfast.chaos.bench;

import io.holdfast.chaos.vm.PrivateLibvirt;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.node.api.PlanRun;
import io.holdfast.standard.Json;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Random;

/** The case {@code shop} of {@link RecoverBench}, with one size. */
final class ShopRecovery implements AutoCloseable {

    private static final int ORDER_BYTES = 1_000;
    private static final int FILE_BYTES = 100_000;
    private static final int MAX_EXTENT_BYTES = 1 << 20;
    private static final String RESTIC = "RESTIC_PASSWORD=bench restic -q -r ../repository --cache-dir ../cache ";
    private static final String LAST_ORDER = "SELECT id, md5(item) FROM orders ORDER BY id DESC LIMIT 1";
    private static final String ALL_ORDERS =
            "SELECT count(*), sum(hashtextextended(md5(item), id)), bt_index_check('orders_pkey', true) FROM orders";

    private final PlanOperator operator;
    private final Path folder;
    private final ProgramCommandLines programs;
    private final ClusterProcesses processes;

    /** Of each of the three parts. */
    private final long bytes;

    private final Random random = new Random(1);

    /** The seconds to the first right answer of all three parts, and those of the plan's test. */
    record Times(double holdfast, double restic, double test) {}

    /**
     * What a machine with the newest data answers.
     *
     * @param offset of {@code block}, which is a changed place of the guest's disk
     */
    private record Expected(String lastOrder, String allOrders, String page, long offset, String block) {}

    /** The clock's time of each right answer. They are awaited in this order. */
    private record Answers(double order, double page, double guest) {}

    ShopRecovery(PlanOperator operator, double gigabytes) throws IOException {
        this.operator = operator;
        this.folder = operator.cluster.folder();
        this.programs = new ProgramCommandLines(folder.resolve("cluster"));
        this.processes = new ClusterProcesses(folder.resolve("machine-logs"), () -> {});
        this.bytes = (long) (gigabytes * 1e9 / 3) / 4096 * 4096;
    }

    Times measure(boolean roundTrip) throws Exception {
        operator.sh("chmod 711 ."); // for the user postgres
        ShopMachine local = new ShopMachine(folder, "local", processes);
        ShopMachine dr = new ShopMachine(folder, "dr", processes);
        fill(local);
        enrol(local, dr);
        operator.backUp(ShopMachine.CLIENTS);
        awaitWal();
        operator.warm(ShopMachine.CLIENTS);
        // Not earlier: the cluster would test the new plan by itself, before the stand-ins are warm.
        applyPlan();
        double test = operator.test("shop");

        operator.stopFollowing(ShopMachine.CLIENTS);
        Expected expected = expectationsOf(local, change(local));
        operator.backUp(List.of("web1", "host1"));
        awaitWal();
        dr.sh(
                "if cmp -s disk/www/0/00 ../local/disk/www/0/00; then echo The stand-in has the change already; exit 1; fi");
        local.sh("virsh dumpxml --inactive cart >cart.xml");

        PlanOperator.tell("Killing the local site");
        operator.startClock();
        local.kill();
        Answers ours = operator.failOver("shop", () -> awaitAnswers(dr, expected));
        report("Holdfast", ours, dr);
        verify(dr, expected, "local", folder.resolve("local/data.qcow2").toString());

        Expected last = roundTrip ? goHome(dr) : expected;
        return new Times(ours.guest(), restic(dr, last), test);
    }

    private void fill(ShopMachine local) throws Exception {
        PlanOperator.tell("Writing the database");
        // With wal_level minimal and FREEZE, each page is written once.
        local.sh("""
                cd $PGHOST; bin=$(ls -dv /usr/lib/postgresql/*/bin | tail -1)
                runuser -u postgres -- $bin/initdb -N -A trust -E UTF8 --locale C data
                printf '%%s\\n' "unix_socket_directories = '$PGHOST'" "listen_addresses = '127.0.0.1'" "max_slot_wal_keep_size = 10GB" >>data/postgresql.conf
                runuser -u postgres -- $bin/pg_ctl -D data -l log -o '-c wal_level=minimal -c max_wal_senders=0 -c fsync=off' start
                head -c %d /dev/urandom | basenc --base16 -w %d | sed 's/^/\\\\x/' | psql -Xq1 -v ON_ERROR_STOP=1 \\
                    -c 'CREATE EXTENSION pgcrypto; CREATE EXTENSION amcheck; CREATE TABLE orders (id bigserial, item bytea)' \\
                    -c 'COPY orders (item) FROM STDIN (FORMAT csv, FREEZE)' -c 'ALTER TABLE orders ADD PRIMARY KEY (id); ANALYZE'
                """.formatted(bytes, 2 * ORDER_BYTES));
        local.hook("db1", "shutdown");
        local.hook("db1", "start");

        PlanOperator.tell("Writing the web folder");
        local.sh("""
                for ((left = %d, n = 0; left > 0; left -= part, n++)); do
                    part=$((left < 100 * %2$d ? left : 100 * %2$d)); mkdir -p disk/www/$n
                    head -c $part /dev/urandom | split -d -a 2 -b %2$d - disk/www/$n/
                done
                """.formatted(bytes, FILE_BYTES));
        local.hook("web1", "start");

        PlanOperator.tell("Writing the guest's disk");
        // The guest agent needs /sbin/shutdown. The endless writing at the end of /init would add
        // to the 1 %, and take a processor.
        local.sh("""
                cp %s/root.raw .; printf '#!/bin/busybox sh\\n/bin/poweroff -f\\n' >shutdown
                debugfs -R 'cat init' root.raw | sed '$c sync; wait' >init; chmod 755 shutdown init
                printf 'rm init\\nwrite init init\\nmkdir sbin\\ncd sbin\\nwrite shutdown shutdown\\n' | debugfs -w -f - root.raw
                qemu-img convert -O qcow2 root.raw root.qcow2; rm root.raw
                size=%d; qemu-img create -f qcow2 data.qcow2 $size
                for ((at = 0; at < size; at += part)); do
                    part=$((size - at < 1 << 26 ? size - at : 1 << 26)); head -c $part /dev/urandom >/dev/shm/part
                    qemu-io -t unsafe -c "write -s /dev/shm/part $at $part" data.qcow2
                done
                """.formatted(ShopMachine.GUEST, bytes));
        local.defineGuest();
        local.sh("virsh start cart");
        operator.await("the guest's boot", () -> !local.guestReport().isEmpty());
    }

    private void enrol(ShopMachine local, ShopMachine dr) throws Exception {
        List<String> sources =
                List.of("pgbase://main", folder.resolve("srv/www").toString(), "libvirt://cart");
        for (int n = 0; n < sources.size(); n++) {
            operator.holdfast(
                    "client",
                    "add",
                    ShopMachine.CLIENTS.get(n),
                    "--source",
                    sources.get(n),
                    "--address",
                    "127.71.0." + (n + 1) + ":3456",
                    "--dr-address",
                    "127.72.0." + (n + 1) + ":3456");
        }
        operator.holdfast("client", "set", "db1", "--ship-wal", "--yes");
        local.startAgents(programs);
        dr.startAgents(programs);
    }

    private void applyPlan() throws Exception {
        operator.applyPlan("shop", """
                trusted: true
                steps:
                  - {name: database, restore: db1, start: app, check: 5432, shutdown: app}
                  - {name: web, restore: web1, start: app, check: "%s", stop: app}
                  - {name: guest, restore: host1}
                """.formatted(ShopMachine.URL));
    }

    /** Waits until the other site has all WAL up to now. */
    private void awaitWal() throws Exception {
        Instant now = InstantSource.system().instant();
        operator.await("the protection of the WAL", () -> {
            Instant asked = InstantSource.system().instant();
            return Json.parse(operator.holdfast("client", "list", "--json")).view().list().stream()
                    .flatMap(client -> client.optional("wal").stream())
                    .flatMap(wal -> wal.list().stream())
                    .flatMap(wal -> wal.optional("protectedSeconds").stream())
                    .anyMatch(age -> asked.minusMillis((long) (age.number().doubleValue() * 1000))
                            .isAfter(now));
        });
    }

    /** Changes 1 % of each part, and returns the offset of the last change in the guest's disk. */
    private long change(ShopMachine local) throws IOException {
        PlanOperator.tell("Changing 1 %");
        // In runs of rows: single ones would change 7 % of the pages.
        local.sql("UPDATE orders SET item = gen_random_bytes(%d) WHERE id %% 3500 < 35".formatted(ORDER_BYTES));
        addOrders(local, 1);
        local.sh("for file in disk/www/*/00; do head -c %d /dev/urandom >$file; done".formatted(FILE_BYTES));
        long extent = Math.min(MAX_EXTENT_BYTES, bytes / 100 / 4096 * 4096);
        long offset = 0;
        for (long left = Math.round(bytes / 100.0 / extent); left > 0; left--) {
            offset = random.nextLong((bytes - extent) / 4096) * 4096;
            local.sh("head -c %d /dev/urandom >/dev/shm/part\n".formatted(extent)
                    + PrivateLibvirt.io("cart", 1, "write -s /dev/shm/part %d %d".formatted(offset, extent)));
        }
        local.sh(PrivateLibvirt.io("cart", 1, "flush"));
        return offset;
    }

    private static void addOrders(ShopMachine machine, int count) throws IOException {
        machine.sql("INSERT INTO orders (item) SELECT gen_random_bytes(%d) FROM generate_series(1, %d)"
                .formatted(ORDER_BYTES, count));
    }

    private static Expected expectationsOf(ShopMachine machine, long offset) throws IOException {
        return new Expected(
                machine.sql(LAST_ORDER),
                machine.sql(ALL_ORDERS),
                machine.sh("md5sum <disk/www/0/00"),
                offset,
                block(machine, offset));
    }

    private static String block(ShopMachine machine, long offset) throws IOException {
        return machine.libvirt.sh(
                "qemu-io -r -U -c 'read -v %d 512' %s | grep '^[0-9a-f]*:'".formatted(offset, machine.image("vdb")));
    }

    /** One part is asked at a time, since asking takes processor time from the recovery. */
    private Answers awaitAnswers(ShopMachine machine, Expected expected) throws Exception {
        var _ = operator.timeOf(
                "the database",
                () -> machine.sh("test -S $PGHOST/.s.PGSQL.5432 && pg_isready || true")
                        .contains("accepting"));
        require("last order", expected.lastOrder(), machine.sql(LAST_ORDER));
        double order = operator.seconds();
        var _ = operator.timeOf(
                "the web server",
                () -> machine.libvirt
                        .sh("curl -sf --noproxy '*' -o page " + ShopMachine.URL + "0/00 || echo failed")
                        .isEmpty());
        require("changed page", expected.page(), machine.libvirt.sh("md5sum <page"));
        double page = operator.seconds();
        var _ = operator.timeOf(
                "the guest",
                () -> machine.libvirt.sh("virsh domstate cart 2>&1 || true").equals("running"));
        require("changed block", expected.block(), block(machine, expected.offset()));
        return new Answers(order, page, operator.seconds());
    }

    private void report(String tool, Answers answers, ShopMachine machine) throws Exception {
        double booted =
                operator.timeOf("the guest's boot", () -> !machine.guestReport().isEmpty());
        operator.figure(
                "%s: %.1f s (last order %.1f s, changed page %.1f s, guest runs %.1f s); it has booted at %.1f s",
                tool, answers.guest(), answers.order(), answers.page(), answers.guest(), booted);
    }

    /** Compares all data with that of another machine. The guest checks its root disk itself, since it writes to it. */
    private void verify(ShopMachine machine, Expected expected, String original, String image) throws Exception {
        PlanOperator.tell("Verifying all data");
        require("checksum of all orders", expected.allOrders(), machine.sql(ALL_ORDERS));
        machine.sh("diff -r ../%s/disk/www disk/www; qemu-img compare -U %s %s"
                .formatted(original, image, machine.image("vdb")));
        String report = machine.guestReport();
        if (!report.matches("boot[2-9]-good[1-9]\\d*-bad0")) {
            throw new BenchFailed("The guest reports wrong data: " + report);
        }
    }

    private static void require(String what, String expected, String found) throws BenchFailed {
        if (!found.equals(expected)) {
            throw new BenchFailed("Wrong %s: expected %s, found %s".formatted(what, expected, found));
        }
    }

    /** Returns what the shop has by then. */
    private Expected goHome(ShopMachine dr) throws Exception {
        operator.awaitJobs(operator.commands.lastPlanRun("shop").tasks().stream()
                .filter(task -> task.kind() == PlanRun.Kind.BACKUP)
                .map(task -> Objects.requireNonNull(task.progress().job()))
                .toList());
        PlanOperator.tell("Starting the local site again");
        ShopMachine local = new ShopMachine(folder, "local", processes);
        local.sh("virsh define cart.xml"); // a private libvirt keeps its definitions in memory
        local.startAgents(programs);
        operator.cluster.restart(operator.cluster.nodes(Site.LOCAL));
        var _ = operator.cluster.awaitWell(Site.DR);

        // The move itself must protect these changes.
        addOrders(dr, 100);
        Expected expected = expectationsOf(dr, change(dr));
        // The lost site may have stored a last checkpoint of WAL, without any order.
        operator.holdfast("reconcile", "release", "db1", "--yes");
        PlanOperator.tell("Moving home");
        operator.startClock();
        PlanOperator.tell(operator.holdfast("plan", "run", "shop", "--to", "local", "--yes"));
        double seconds = awaitAnswers(local, expected).guest();
        operator.await("the guest's boot", () -> !local.guestReport().isEmpty());
        verify(local, expected, "dr", dr.image("vdb"));
        operator.figure("the way home: %.1f s, with all %s orders", seconds, local.sql("SELECT count(*) FROM orders"));
        local.kill();
        return expected;
    }

    /** Backs up the stopped stand-in, so that restic has no WAL to replay, and restores it on a third machine. */
    private double restic(ShopMachine dr, Expected expected) throws Exception {
        operator.cluster.kill(operator.cluster.nodes(Site.LOCAL));
        operator.cluster.kill(operator.cluster.nodes(Site.DR));
        dr.killAgents();
        dr.hook("db1", "shutdown");
        dr.sh("virsh domstate cart | grep -q 'shut off' || virsh destroy cart");
        String root = dr.image("vda");
        String data = dr.image("vdb");
        dr.kill();
        PlanOperator.tell("restic's backup");
        dr.libvirt.sh("rm -rf ../cluster/nodes ../local; ln %s root.qcow2; ln %s data.qcow2\n".formatted(root, data)
                + RESTIC
                + "init; "
                + RESTIC
                + "backup disk/www disk/pg/data root.qcow2 data.qcow2");
        ShopMachine machine = new ShopMachine(folder, "restic", processes);
        machine.defineGuest();

        PlanOperator.tell("restic's restore");
        operator.startClock();
        machine.sh(RESTIC + "restore latest --target .; sync -f .");
        double restored = operator.seconds();
        machine.hook("db1", "start");
        machine.hook("web1", "start");
        machine.sh("virsh start cart");
        Answers answers = awaitAnswers(machine, expected);
        report(machine.sh("restic version | cut -d' ' -f1,2"), answers, machine);
        operator.figure("%5.1f s: restic's files are on disk", restored);
        verify(machine, expected, "dr", data);
        return answers.guest();
    }

    @Override
    public void close() {
        processes.close();
    }
}
