package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.files.ImageLock;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Backups and restores of disks and paused guests. */
@Timeout(600)
class GuestsIT extends LibvirtMachine {
    /** Asserts that the dry run and the restore both fail, in spite of {@code --overwrite}. */
    private static void assertRefused(Backup backup, String target, String... words) {
        for (boolean dryRun : List.of(true, false)) {
            assertThat(failed(host.restore(backup, target, order -> ClientMachine.overwrite(order.setDryRun(dryRun)))))
                    .containsIgnoringCase("nothing was restored")
                    .contains(words);
        }
    }

    private static Backup plainDisk() throws IOException {
        sh("head -c 2M /dev/urandom >plain.img");
        return host.backup(disk("plain.img")).complete();
    }

    @Test
    void aDiskOfAGuestIsNotReplaced() throws Exception {
        // With namespaces, libvirt gives QEMU a device node of its own, whose locks nobody sees.
        sh("""
                truncate -s 2M used.raw lv hidden; for file in lv hidden; do ln -s $(losetup --find --show $file) loop-$file; done
                cp -a $(readlink loop-hidden) $ROOT/run/node
                """);
        sh("nsenter -m -t " + daemon.pid() + " mount --bind /run/node $(readlink loop-hidden)");
        guest("user", BIOS, """
                <disk type='file'><source file='$PWD/used.raw'/><target dev='vdb'/></disk>
                <disk type='block'><source dev='$PWD/loop-lv'/><target dev='vdc'/></disk>
                <disk type='block'><source dev='$PWD/loop-hidden'/><target dev='vdd'/></disk>
                """);
        Backup backup = plainDisk();

        for (String used : List.of("used.raw", "loop-lv", "loop-hidden")) {
            assertRefused(backup, disk(used), "guest 'user'");
            assertThat(warnings(host.backup(disk(used)).run())).contains("may be inconsistent");
        }
        assertRefused(backup, disk("lv"), "loop");
        sh("virsh managedsave user; truncate -s 2M backing.raw; qemu-img rebase -u -F raw -b backing.raw user.qcow2");
        assertRefused(backup, disk("backing.raw"), "guest 'user'");
        assertRefused(backup, disk("user.qcow2"), "guest 'user'");

        sh("virsh managedsave-remove user; mv libvirt-sock away");
        try {
            assertRefused(backup, disk("loop-lv"), "unknown");
        } finally {
            sh("mv away libvirt-sock");
        }
        sh("cmp -n 2M loop-lv /dev/zero");
        complete(host.restore(backup, disk("loop-lv"), ClientMachine::overwrite));
        sh("cmp loop-lv plain.img");
    }

    @Test
    void qemuLocksAreTestedAndTaken() throws Exception {
        Backup backup = plainDisk();
        sh(
                "truncate -s 2M served.raw free.raw; qemu-nbd --fork --pid-file $PWD/nbd.pid -k $PWD/nbd -f raw served.raw >nbd.log 2>&1");
        try {
            assertRefused(backup, disk("served.raw"), "in use");
            assertThat(warnings(host.backup(disk("served.raw")).run())).contains("may be inconsistent");
        } finally {
            sh("kill $(cat nbd.pid)");
        }
        try (ImageLock lock = new ImageLock(host.dir.resolve("free.raw"))) {
            assertThat(lock.tryLock()).isTrue();
            assertThat(sh("! qemu-io -f raw -c flush free.raw")).contains("lock");
        }
    }

    @Test
    void aTargetThatCannotTakeTheDiskIsRefused() throws Exception {
        Backup backup = plainDisk();
        sh("""
                truncate -s 2M fixed; ln -s $(losetup --find --show --read-only fixed) loop-fixed
                ln -s gone dangling; mkdir small; mount -t tmpfs -o size=1M small small
                """);
        try {
            assertRefused(backup, disk("small/a.raw"), "free");
            assertRefused(backup, disk("loop-fixed"), "read-only");
            assertRefused(backup, disk("dangling"), "link");
            sh("mount -o remount,ro,size=9M small");
            assertRefused(backup, disk("small/a.raw"), "cannot write");
        } finally {
            sh("umount small");
        }
    }

    @Test
    void onlyANewPathAmongTheDevicesIsAMissingDevice() throws Exception {
        Backup backup = plainDisk();
        sh("ln -s /dev devices");

        assertThat(failed(host.restore(backup, disk("devices/no-such"), order -> order.setDryRun(true))))
                .contains("no device");
        complete(host.restore(backup, "disk:///dev/shm/no-such", order -> order.setDryRun(true)));
    }

    @Test
    void anImageThatNeedsOtherFilesWarnsAtBackupAndRestore() throws Exception {
        sh("qemu-img create -f vmdk base.vmdk 1M; qemu-img create -f qcow2 whole.img 1M");
        host.backup(disk("base.vmdk")).complete();
        host.backup(disk("whole.img")).complete();

        for (String format : List.of(
                "qcow2 -b base.vmdk -F vmdk",
                "qcow2 -o data_file=outside",
                "qed -b base.vmdk -F vmdk",
                "vmdk -b base.vmdk -F vmdk",
                "vmdk -o subformat=monolithicFlat")) {
            sh("qemu-img create -f " + format + " part.img 1M");
            Backup backup = host.backup(disk("part.img"));

            assertThat(warnings(backup.run())).as(format).contains("backing file");
            assertThat(warnings(host.restore(backup, disk("part2.img"), ClientMachine::overwrite)))
                    .contains("backing file");
        }
    }

    @Test
    void aResizedDiskIsLoggedAsReadInFull() throws Exception {
        guest("grows", BIOS, "");
        Backup first = host.backup("libvirt://grows").complete();
        sh("virsh blockresize grows vda 3M");

        Backup second = host.after(first, "libvirt://grows").complete();

        assertThat(second.run().log.toString()).contains("its size has changed").doesNotContain("only changed");
        assertThat(host.after(second, "libvirt://grows").complete().run().log.toString())
                .contains("only changed");
    }

    @Test
    void bitmapsThatLibvirtHasForgottenAreRemoved() throws Exception {
        guest("moved", BIOS, "");
        String deleteAll =
                "for name in $(virsh checkpoint-list moved --name); do virsh checkpoint-delete moved $name %s; done;";
        sh(
                "virsh destroy moved --graceful; for name in theirs holdfast-0; do qemu-img bitmap --add moved.qcow2 $name; done; virsh start --paused moved");
        Backup second = host.after(host.backup("libvirt://moved").complete(), "libvirt://moved")
                .complete();
        sh(deleteAll.formatted("--metadata"));

        host.after(second, "libvirt://moved").complete();

        sh(deleteAll.formatted("") + "virsh destroy moved --graceful");
        assertThat(sh("qemu-img info moved.qcow2")).contains("theirs").doesNotContain("holdfast-");
    }

    @Test
    void snapshotsWorkAfterABackupWithoutCheckpointsOrOfAGuestThatIsOff() throws Exception {
        guest("lab", BIOS, "");
        String snapshots =
                "qemu-img snapshot -a early lab.qcow2; virsh snapshot-create-as lab one; virsh snapshot-delete lab one";
        host.backup("libvirt://lab").complete();
        sh("virsh destroy lab --graceful");
        host.backup("libvirt://lab").complete();
        sh(snapshots + "; virsh start --paused lab");

        host.backup("libvirt://lab").complete();
        host.backup("libvirt://lab?checkpoints:no").complete();
        sh("virsh destroy lab --graceful; " + snapshots);
    }

    @Test
    void theSocketIsNotInTheScratchFolder() throws Exception {
        guest("large", BIOS, "");
        String tooLongForASocket = "s".repeat(120);
        sh("cp agent/libvirt.conf usual.conf; mkdir %1$s; echo scratch = $PWD/%1$s >>agent/libvirt.conf"
                .formatted(tooLongForASocket));
        try {
            host.backup("libvirt://large").complete();
        } finally {
            sh("cp usual.conf agent/libvirt.conf");
        }
    }

    @Test
    void aReplacedGuestComesBackAndTheOtherDisksGoInTime() throws Exception {
        guest("former", BIOS, "");
        sh("virsh destroy former");
        Backup backup = host.backup("libvirt://former").complete();
        String definition = sh("qemu-io -c 'write -P 7 0 512' former.qcow2 >/dev/null; virsh dumpxml former");

        UndoableRestore restore = UndoableRestore.of(host, backup, "libvirt://former");
        String restored = sh("virsh -q domblklist former | awk '{print $2}'");
        assertThat(restored).doesNotEndWith("/former.qcow2");
        UndoableRestore undo = restore.undo();
        assertThat(sh("virsh dumpxml former")).isEqualTo(definition);
        assertThat(Path.of(restored)).exists();
        undo.expire();

        assertThat(Path.of(restored)).doesNotExist();
        sh("qemu-io -c 'read -P 7 0 512' former.qcow2");
    }

    @Test
    void uefiVariablesAndTpmStateComeBack() throws Exception {
        guest(
                "uefi",
                "<os firmware='efi'><type arch='x86_64' machine='q35'>hvm</type></os>",
                "<tpm><backend type='emulator' version='2.0'/></tpm>");
        String tpm = "$ROOT/var/lib/libvirt/swtpm/$(virsh domuuid uefi)/tpm2/tpm2-00.permall";
        sh("""
                virsh destroy uefi
                printf boot-entry | dd of=$ROOT/var/lib/libvirt/qemu/nvram/uefi_VARS.fd bs=1 seek=100000 conv=notrunc
                """);
        Backup off = host.backup("libvirt://uefi").complete();
        String keys = sh("virsh -q start --paused uefi; sha256sum <" + tpm);
        Backup running = host.backup("libvirt://uefi").complete();
        sh("virsh destroy uefi; virsh undefine uefi --nvram --checkpoints-metadata");

        for (Backup backup : List.of(off, running)) {
            complete(host.restore(backup, "libvirt://uefi", ClientMachine::overwrite));

            sh("virsh start --paused uefi; grep -q boot-entry $ROOT$(virsh dumpxml uefi --xpath '//nvram/text()')");
            assertThat(sh("sha256sum <" + tpm)).isEqualTo(keys);
            sh("virsh destroy uefi");
        }
        assertThat(sh("ls " + tpm + "*").lines())
                .as("the replaced state is kept")
                .hasSize(2);

        sh("virsh start --paused uefi; rm " + tpm);
        Backup without = host.backup("libvirt://uefi");
        assertThat(warnings(without.run())).contains("TPM");
        assertThat(warnings(host.restore(without, "libvirt://uefi2"))).contains("TPM");
    }

    @Test
    void whatAGuestsBackupLacksIsAWarningUntilItIsSkipped() throws Exception {
        sh("truncate -s 1M fixed.raw; mkdir share");
        guest("shares", BIOS, """
                <disk type='file'><source file='$PWD/fixed.raw'/><target dev='vdb'/><readonly/></disk>
                <filesystem><source dir='$PWD/share'/><target dir='share'/></filesystem>
                """);

        Backup backup = host.backup("libvirt://shares");

        assertThat(warnings(backup.run())).contains("skip:vdb", "skip:filesystem");
        assertThat(warnings(host.restore(backup, "libvirt://shares2", order -> order.setDryRun(true))))
                .contains("vdb", "shared folders");
        host.backup("libvirt://shares?skip:vdb,skip:filesystem").complete();
    }

    @Test
    void aGuestStartsBesideItsRenamedOriginalAndWithoutItsPool() throws Exception {
        sh("mkdir pool; truncate -s 1M pool/setup.iso; virsh pool-create-as isos dir --target $PWD/pool");
        guest(
                "web",
                BIOS,
                "<disk type='volume' device='cdrom'><source pool='isos' volume='setup.iso'/><target dev='hdc'/></disk>");
        sh("virsh destroy web");
        Backup backup = host.backup("libvirt://web").complete();
        sh("virsh domrename web web-broken; virsh pool-destroy isos");

        for (boolean dryRun : List.of(true, false)) {
            assertThat(warnings(host.restore(backup, "libvirt://web", order -> order.setDryRun(dryRun))))
                    .contains("web-broken", "hdc");
        }
        sh("virsh start --paused web");
    }

    @Test
    void aRestoredGuestHasANewGenerationIdAndItsAutostartIsNamed() throws Exception {
        guest("dc", BIOS, "");
        sh("virsh destroy dc; virsh autostart dc");
        String before = sh("virsh dumpxml dc | grep genid");
        Backup backup = host.backup("libvirt://dc").complete();
        sh("virsh undefine dc");

        Outcome restored = complete(host.restore(backup, "libvirt://dc"));

        assertThat(sh("virsh dumpxml dc | grep genid")).isNotEqualTo(before);
        assertThat(restored.getMessage()).contains("virsh autostart 'dc'");
    }

    /** Stores a folder with a guest's streams, as a host with another QEMU would have written them. */
    private static Backup fromAnotherHost(String name, String machine, String devices, String more) throws IOException {
        sh("mkdir %1$s; head -c 2M /dev/urandom >%1$s/vda.raw".formatted(name));
        Files.writeString(
                host.dir.resolve(name + "/guest.xml"), """
                <domain type='qemu'><name>%s</name><uuid>%s</uuid><memory unit='MiB'>64</memory><os><type arch='x86_64' machine='%s'>hvm</type></os>
                <devices><disk type='file' device='disk'><driver type='raw'/><source file='/gone'/><target dev='vda'/></disk>%s</devices>%s</domain>
                """.formatted(name, UUID.randomUUID(), machine, devices, more));
        JobOrder order =
                host.fixture.backupOrder(host.dir.resolve(name), "full").build();
        return new Backup(order, host.fixture.run(order)).complete();
    }

    @Test
    void theFilesAreKeptIfLibvirtFailsAtTheEnd() throws Exception {
        Backup backup = fromAnotherHost("late", "pc", "", "");
        String remount = "nsenter -m -t " + daemon.pid() + " mount /etc/libvirt -o remount,";
        sh(remount + "ro");
        try {
            assertThat(failed(host.restore(backup, "libvirt://late"))).contains("late-guest.xml");
        } finally {
            sh(remount + "rw");
        }

        sh("qemu-img compare late/vda.raw images/late-vda.qcow2; virsh define images/late-guest.xml");
    }

    @Test
    void whatOnlyAStartNeedsIsAWarning() throws Exception {
        Backup backup = fromAnotherHost(
                "large-pages",
                "pc",
                "",
                "<memoryBacking><hugepages><page size='3' unit='MiB'/></hugepages></memoryBacking>");

        assertThat(warnings(host.restore(backup, "libvirt://large-pages"))).contains("may not start");
        assertThat(sh("virsh list --all")).contains("large-pages").doesNotContain("holdfast");
    }

    @Test
    void aDefinitionThatTheHostRefusesIsFoundBeforeAnyDiskIsWritten() throws Exception {
        Backup backup = fromAnotherHost("other", "pc-i440fx-99.0", "<emulator>/gone</emulator>", "");
        assertRefused(
                fromAnotherHost("newer", "pc", "<video><model type='unheard-of'/></video>", ""),
                "libvirt://newer?adapt",
                "unheard-of");

        assertRefused(backup, "libvirt://other", "?adapt", "?no-define");
        assertThat(sh("ls -A images; virsh list --all")).doesNotContain("other", "holdfast");

        complete(host.restore(backup, "libvirt://other?no-define"));
        assertThat(sh("cat images/other-guest.xml")).contains("images/other-vda.qcow2");
        sh("qemu-img compare other/vda.raw images/other-vda.qcow2");

        assertThat(warnings(host.restore(backup, "libvirt://other?adapt"))).contains("emulator", "machine type pc ");
        sh("virsh start --paused other");
    }
}
