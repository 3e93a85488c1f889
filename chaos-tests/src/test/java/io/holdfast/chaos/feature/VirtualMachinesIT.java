package io.holdfast.chaos.feature;

import static io.holdfast.chaos.vm.PrivateLibvirt.io;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.vm.PrivateLibvirt;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.node.api.JobView;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Disks and QEMU guests, on a host and its stand-in with a libvirt each; the site is lost at the end. Needs root. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class VirtualMachinesIT {
    private static final Path GUEST =
            Path.of(System.getenv().getOrDefault("HOLDFAST_TEST_PROGRAMS", "/opt/holdfast-test"), "guest");
    private static final int BLOCK = 512 << 10;

    private static SmallCluster cluster;
    private static PrivateLibvirt host;
    private static PrivateLibvirt standIn;

    @BeforeAll
    static void start() throws Exception {
        cluster = new SmallCluster();
        host = new PrivateLibvirt(cluster.folder.resolve("host"));
        standIn = new PrivateLibvirt(cluster.folder.resolve("dr"));
        host.serve(cluster.launch.programs().agentConfig("crit-local"));
        standIn.serve(cluster.launch.programs().agentConfig("crit-dr"));
    }

    @AfterAll
    static void stop() throws Exception {
        try (SmallCluster _ = cluster;
                PrivateLibvirt _ = standIn;
                PrivateLibvirt _ = host) {
            host.sh("for device in loop-*; do losetup -d $(readlink $device) || true; done");
        }
    }

    private static String disk(String file) {
        return "disk://" + host.folder().resolve(file);
    }

    private static void sources(String... sources) {
        List<String> words = new ArrayList<>(List.of("client", "set", "crit", "--yes"));
        for (String source : sources) {
            words.addAll(List.of("--source", source));
        }
        cluster.says(0, words.toArray(String[]::new));
    }

    private static JobView backup() throws Exception {
        JobView job =
                cluster.holdfast.job(cluster.holdfast.backup("crit", false).id());
        assertThat(job.state()).as("%s %s", job.message(), job.log()).isEqualTo(JobView.State.COMPLETE);
        return job;
    }

    private static String restore(int exit, String source, String target, String... more) {
        List<String> words = new ArrayList<>(List.of("restore", "crit:" + source, "--target", target));
        words.addAll(List.of(more));
        CliDriver.Result said = cluster.holdfast.execute(words.toArray(String[]::new));
        assertThat(said.exit()).as(said.toString()).isEqualTo(exit);
        return said.out() + said.err();
    }

    @Test
    @Order(1)
    void anImageIsStoredWithoutItsHolesAndZeros() throws Exception {
        host.sh("""
                head -c 3000000 /dev/urandom >a.img; head -c 8M /dev/zero >>a.img
                truncate -s 1T a.img; echo the end >>a.img\
                """);
        sources(disk("a.img"));

        assertThat(backup().progress().bytesRead()).isLessThan(13_000_000);

        restore(0, disk("a.img"), disk("b.img"));
        restore(0, disk("a.img"), disk("b.qcow2"));
        host.sh("qemu-img compare -f raw -F raw a.img b.img; qemu-img compare -f raw a.img b.qcow2");
        assertThat(host.sh("stat -c %s b.img")).isEqualTo(host.sh("stat -c %s a.img"));
        assertThat(Long.parseLong(host.sh("du -B1 b.img | cut -f1"))).isLessThan(4_000_000);
        assertThat(restore(1, disk("a.img"), disk("b.img"))).contains("exists", "--overwrite");
        assertThat(restore(1, disk("a.img"), "disk:///dev/no-such")).contains("no device");
    }

    @Test
    @Order(2)
    void aDeviceIsRestoredToADevice() throws Exception {
        host.sh("""
                mkdir tree mnt; echo kept >tree/file; mkfs.ext4 -q -d tree old 16M
                head -c 16M /dev/urandom >new; truncate -s 8M small
                for file in old new small; do ln -s $(losetup --find --show $file) loop-$file; done\
                """);
        sources(disk("loop-old"));
        backup();

        assertThat(restore(1, disk("loop-old"), disk("loop-small"), "--overwrite"))
                .contains("larger");
        restore(0, disk("loop-old"), disk("loop-new"), "--overwrite");
        host.sh("cmp loop-old loop-new; mount loop-old mnt");
        try {
            assertThat(restore(1, disk("loop-old"), disk("loop-old"), "--overwrite"))
                    .contains("mounted");
            assertThat(cluster.says(6, "backup", "crit")).contains("may be inconsistent");
        } finally {
            host.sh("umount mnt");
        }
    }

    @Test
    @Order(3)
    void aRehearsalRunsNoProgramThatTheBackupNames() throws Exception {
        host.sh("qemu-img create -f qcow2 custom.qcow2 1M");
        host.define("custom", "", "custom.qcow2");
        host.sh("""
                printf '#!/bin/sh\\ntouch %s/ran; exec qemu-system-x86_64 "$@"\\n' $PWD >emulator; chmod 755 emulator
                virsh dumpxml custom | sed "s#<emulator>[^<]*#<emulator>$PWD/emulator#" | virsh define /dev/stdin
                """);
        sources("libvirt://custom");
        backup();
        cluster.awaitStatus(s -> s.unprotectedPieces() == 0);
        host.sh("rm ran");

        assertThat(cluster.says(0, "rehearse")).contains("libvirt://custom: disks compared, and");

        assertThat(host.folder().resolve("ran")).doesNotExist();
    }

    /** Backs guest 'bare' up, and compares what is restored with its disks. @return the bytes that were read */
    private static long backUpAndCompare() throws Exception {
        long read = backup().progress().bytesRead();
        List<String> images = List.of("one.qcow2", "two.qcow2", "three.raw");
        for (int i = 0; i < images.size(); i++) {
            restore(0, "libvirt://bare", disk("got.raw") + "?disk:vd" + (char) ('a' + i), "--overwrite");
            host.sh("qemu-img compare -U -f raw got.raw " + images.get(i));
        }
        return read;
    }

    private static String write(int disk, int pattern, long offset, long length) {
        return io("bare", disk, "write -P %d %d %d".formatted(pattern, offset, length)) + io("bare", disk, "flush");
    }

    @Test
    @Order(4)
    void onlyChangedBlocksAreRead() throws Exception {
        host.sh("""
                for name in one two; do
                    head -c 12M /dev/urandom >x; truncate -s $((24 * 1048576 + 4096)) x; qemu-img convert -O qcow2 x $name.qcow2
                done
                head -c 1M /dev/urandom >three.raw\
                """);
        host.define("bare", "", "one.qcow2", "two.qcow2", "three.raw");
        sources("libvirt://bare");
        assertThat(backUpAndCompare()).as("shut off").isGreaterThan(25 << 20);
        host.sh("virsh start --paused bare");
        assertThat(backUpAndCompare()).as("the first bitmap begins").isGreaterThan(25 << 20);

        Random random = new Random(59);
        for (int round = 0; round < 4; round++) {
            StringBuilder changes = new StringBuilder(write(1, round + 1, 24 << 20, 4096));
            for (String verb : List.of("write -P 7", "write -z", "discard")) {
                changes.append(io(
                        "bare",
                        0,
                        "%s %d %d".formatted(verb, random.nextInt(5_000) * 4096L, (1 + random.nextInt(256)) * 4096L)));
            }
            host.sh(changes + io("bare", 0, "flush"));
            assertThat(backUpAndCompare()).isLessThan((1 << 20) + 10 * BLOCK);
        }
        host.sh("virsh destroy bare; virsh start --paused bare");
        assertThat(backUpAndCompare()).as("the bitmap outlives a restart").isLessThan((1 << 20) + BLOCK);
        assertThat(host.sh("virsh checkpoint-list bare --name").lines()).hasSize(2);
        assertThat(host.sh("virsh domjobinfo bare; ls")).contains("None").doesNotContain("scratch");
    }

    /** Runs a script while guest 'bare' is shut off. */
    private static void offline(String script) throws Exception {
        host.sh("virsh destroy bare\n" + script + "\nvirsh start --paused bare");
    }

    @Test
    @Order(5)
    void aLostBitmapMeansAFullReadAndNoWrongBackup() throws Exception {
        // As after a crash of the host: the bitmap in the file lacks the last write.
        offline("true");
        host.sh(write(0, 21, 0, 4096) + "cp one.qcow2 crashed");
        offline("cat crashed >one.qcow2");
        backUpAndCompare();

        offline("""
                for bitmap in $(qemu-img info two.qcow2 | grep -o 'holdfast-.*'); do qemu-img bitmap --remove two.qcow2 $bitmap; done
                qemu-io -c 'write -P 22 0 4096' two.qcow2\
                """);
        backUpAndCompare();

        offline("mv one.qcow2 x; mv two.qcow2 one.qcow2; mv x two.qcow2");
        backUpAndCompare();

        offline("qemu-img snapshot -c early one.qcow2; qemu-io -c 'write -P 23 0 4096' one.qcow2");
        backUpAndCompare();
        // A revert would mark nothing in the bitmap. QEMU refuses it, or this compares unequal.
        offline("qemu-img snapshot -a early one.qcow2 || true; qemu-img snapshot -d early one.qcow2");
        backUpAndCompare();

        host.sh("virsh blockresize bare vda 30M\n" + write(0, 24, 29 << 20, 4096));
        backUpAndCompare();
        assertThat(backUpAndCompare()).as("tracked again").isLessThan((1 << 20) + BLOCK);
    }

    @Test
    @Order(6)
    void aGuestIsReplacedOnlyWhenAskedAndShutOff() throws Exception {
        assertThat(restore(1, "libvirt://bare", "libvirt://bare")).contains("exists");
        assertThat(restore(1, "libvirt://bare", "libvirt://bare", "--overwrite"))
                .contains("Shut it down");
        assertThat(restore(1, "libvirt://bare", disk("which.raw"))).contains("vda, vdb, vdc");
        sources("libvirt://bare?skip:vdc");
        backup();
        String uuid = host.sh("virsh domuuid bare");
        host.sh("virsh destroy bare");

        assertThat(restore(6, "libvirt://bare?skip:vdc", "libvirt://bare", "--overwrite"))
                .contains("former disks are kept", "one.qcow2", "Disk vdc is not in this backup", "holdfast undo");

        assertThat(host.sh("virsh domuuid bare")).isEqualTo(uuid);
        assertThat(host.sh("virsh domblklist bare")).contains("bare-vda.qcow2").doesNotContain("three.raw");
        host.sh("qemu-img compare one.qcow2 bare-vda.qcow2; virsh start --paused bare");
        backup();
        host.sh("virsh destroy bare");
    }

    /** Starts a guest. @return its host name, which says what it has found on its disk */
    private static String boot(PrivateLibvirt on, String guest) throws Exception {
        return on.sh("""
                virsh -q start %1$s
                until virsh domhostname %1$s --source agent 2>/dev/null; do
                    [ "$(virsh domstate %1$s)" = running ]; [ $SECONDS -lt 300 ]; sleep 1
                done\
                """.formatted(guest));
    }

    @Test
    @Order(7)
    void aGuestThatWritesIsRestoredAndBoots() throws Exception {
        host.sh("qemu-img convert -O qcow2 " + GUEST + "/root.raw web01.qcow2");
        host.define(
                "web01",
                "<kernel>%1$s/vmlinuz</kernel><initrd>%1$s/initrd</initrd><cmdline>quiet no_timer_check panic=-1</cmdline>"
                        .formatted(GUEST),
                "web01.qcow2");
        assertThat(boot(host, "web01")).isEqualTo("boot1-good0-bad0");
        sources(disk("loop-old"), "libvirt://web01");
        backup();

        assertThat(backup().log().toString()).contains("has frozen", "only changed blocks");

        assertThat(host.sh("virsh qemu-agent-command web01 '{\"execute\":\"guest-fsfreeze-status\"}'"))
                .contains("thawed");
        assertThat(restore(0, "libvirt://web01", "libvirt://web01-copy")).contains("virsh start");
        assertThat(boot(host, "web01-copy")).matches("boot2-good[1-9]\\d*-bad0");
        host.sh("virsh destroy web01-copy; virsh destroy web01");
    }

    @Test
    @Order(8)
    void aFileIsReadFromAMountedImage() throws Exception {
        assertThat(host.sh("""
                                mkdir backups
                                HOLDFAST_NO_BUILD=1 HOLDFAST_NO_AOT=1 %s/holdfast mount backups --context %s --passphrase-file %s >mount.log 2>&1 & fuse=$!
                                trap 'umount -l mnt backups 2>/dev/null || true' EXIT
                                until [ -d backups/crit ]; do kill -0 $fuse; sleep 0.2; done
                                mount -o ro,loop,noload backups/crit/latest/libvirt:/web01/vda.raw mnt
                                cat mnt/boots\
                                """.formatted(
                        System.getProperty("holdfast.home"), cluster.holdfast.contextFile(), cluster.passphrase)))
                .isEqualTo("boot");
    }

    @Test
    @Order(9)
    void afterTheLossOfTheSiteAGuestBootsOnTheStandIn() throws Exception {
        cluster.awaitStatus(s -> s.unprotectedPieces() == 0);
        CliDriver.Result rehearsal = cluster.holdfast.execute("rehearse");
        assertThat(rehearsal.exit()).as(rehearsal.toString()).isZero();
        assertThat(rehearsal.out()).contains("libvirt://web01: disks compared, and the host has what the guest needs");
        cluster.loseLocalSiteAndFailOver();

        assertThat(restore(1, "libvirt://web01", "libvirt://web01")).contains("libvirt://web01?trusted");
        restore(0, "libvirt://web01", "libvirt://web01?trusted");
        restore(0, disk("loop-old"), disk("at-dr.raw") + "?trusted");

        host.sh("cmp loop-old at-dr.raw");
        assertThat(boot(standIn, "web01")).matches("boot2-good[1-9]\\d*-bad0");
        assertThat(standIn.sh("virsh domuuid web01")).isEqualTo(host.sh("virsh domuuid web01"));
        assertThat(backup().log().toString()).contains("has frozen");
    }
}
