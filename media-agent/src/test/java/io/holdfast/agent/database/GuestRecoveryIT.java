package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.disk.GuestPower;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.RestoreSpec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Warm copies, guests that start from their backup, and boot tests. */
@Timeout(600)
class GuestRecoveryIT extends LibvirtMachine {
    private static final Path LINUX =
            Path.of(System.getenv().getOrDefault("HOLDFAST_TEST_PROGRAMS", "/opt/holdfast-test"), "guest");
    private static final JobMonitor QUIET = new JobMonitor((_, _, _) -> {});

    @AfterEach
    void reset() throws IOException {
        beforeRead = () -> {};
        sh("sed -i /boot-seconds/d agent/libvirt.conf; for id in $(virsh list --id); do virsh destroy $id; done");
    }

    private static void assertInUse(AgentFixture.Run run, String words) {
        assertThat(failed(run)).contains(words);
        assertThat(run.outcome.getReason()).isEqualTo(EndReason.TARGET_IN_USE.word());
    }

    private static void assertWrites(long bytes, AgentFixture.Run run) {
        assertThat(complete(run).getMessage()).contains("; " + bytes + " bytes were written");
    }

    private static void failReadsAfter(int count) {
        AtomicInteger left = new AtomicInteger(count);
        beforeRead = () -> {
            if (left.decrementAndGet() < 0) {
                throw new IOException("the disk is away");
            }
        };
    }

    private static String warmFiles(String guest) throws IOException {
        return sh("cat agent/warm/*/state.json; stat -c '%n %y' images/" + guest + "-*");
    }

    @Test
    void aWarmDeviceIsComparedBeforeEachUpdate() throws Exception {
        sh("""
                head -c 1M /dev/urandom >lv.img; truncate -s 2M lv.img; cp lv.img lv.old
                head -c 3M /dev/urandom >lv; ln -s $(losetup --find --show lv) loop-lv
                """);
        String warm = disk("loop-lv") + "?warm";
        Backup older = host.backup(disk("lv.img")).complete();
        sh("echo new | dd of=lv.img conv=notrunc");
        Backup newer = host.backup(disk("lv.img")).complete();

        assertInUse(host.restore(older, warm), "is not a warm copy");
        assertWrites(2 << 20, host.restore(older, warm, ClientMachine::overwrite));
        assertWrites(512 << 10, host.restore(newer, warm));
        sh("cmp -n 2M lv.img loop-lv; echo theirs | dd of=loop-lv bs=1M seek=1");
        assertInUse(host.restore(older, warm), "Somebody else has written");
        assertInUse(
                host.restore(older, disk("loop-lv") + "?guarded", ClientMachine::overwrite),
                "Somebody else has written");

        complete(host.restore(older, disk("loop-lv"), ClientMachine::overwrite));
        sh("cmp -n 2M lv.old loop-lv");
    }

    @Test
    void aPlanReplacesOnlyADeviceThatIsBlankOrThisMachinesOwn() throws Exception {
        sh("""
                head -c 1M /dev/urandom >night.img; truncate -s 2M lun; ln -s $(losetup --find --show lun) loop-lun
                """);
        Backup night = host.backup(disk("night.img")).complete();
        String guarded = disk("loop-lun") + "?guarded";
        complete(host.restore(night, guarded, ClientMachine::overwrite));
        sh("echo noon | dd of=loop-lun conv=fsync");

        assertThat(failed(host.restore(night, guarded, ClientMachine::overwrite)))
                .contains("may be the other machine's", "--always");
        sh("head -c 4 loop-lun | grep -q noon; echo $PWD/loop-lun >agent/network-mounts");

        complete(host.restore(night, guarded, ClientMachine::overwrite));
        sh("cmp -n 1M night.img loop-lun; rm agent/network-mounts");
    }

    @Test
    void aPlanLeavesDisksOnANetworkMountAlone() throws Exception {
        guest("shared", BIOS, "");
        Backup backup = host.backup("libvirt://shared").complete();
        sh(
                "virsh destroy shared; virsh dumpxml shared | sed s,/shared.qcow2,/nas/shared.qcow2, >shared.xml; virsh define shared.xml");

        for (String target :
                List.of("libvirt://shared?trusted", "libvirt://other?warm,folder:" + host.dir.resolve("nas"))) {
            assertThat(failed(host.restoreByPlanOnMount(backup, target, "nas")))
                    .contains("is the network mount nas:/export");
        }
    }

    @Test
    void anInterruptedQcow2CopyResumes() throws Exception {
        sh("head -c 20M /dev/urandom >long.img; echo odd >>long.img");
        Backup backup = host.backup(disk("long.img")).complete();
        failReadsAfter(30);
        failed(host.restore(backup, disk("long.qcow2") + "?warm"));
        beforeRead = () -> {};

        assertWrites((12 << 20) + 4, host.restore(backup, disk("long.qcow2") + "?warm"));

        sh("qemu-img compare -f raw long.img long.qcow2; qemu-img check long.qcow2; rm long.*");
    }

    @Test
    void aWarmGuestFollowsItsBackupsAndStarts() throws Exception {
        guest("shop", BIOS, "");
        Backup older = host.backup("libvirt://shop").complete();
        assertInUse(host.restore(older, "libvirt://shop?warm", ClientMachine::overwrite), "running");
        sh(
                "virsh destroy shop; qemu-img convert shop.qcow2 older.raw; qemu-io -c 'write -z 0 512k' -c 'write 1M 512' shop.qcow2");
        Backup newer = host.backup("libvirt://shop").complete();
        String original = sh("virsh dumpxml shop; sha256sum shop.qcow2");

        assertWrites(2 << 20, host.restore(older, "libvirt://shop?warm", order -> order.setElsewhere(true)));
        assertWrites(1 << 20, host.restore(newer, "libvirt://shop?warm,checkpoints:no"));
        sh("qemu-img compare shop.qcow2 images/shop-vda.qcow2");
        assertThat(sh("virsh dumpxml shop; sha256sum shop.qcow2")).isEqualTo(original);

        String before = warmFiles("shop");
        assertThat(failed(host.restore(older, "libvirt://shop?start"))).contains("--overwrite");
        assertThat(complete(host.restore(
                                older, "libvirt://shop?start", order -> ClientMachine.overwrite(order.setDryRun(true))))
                        .getMessage())
                .contains("1048576 bytes would be written");
        assertThat(warmFiles("shop")).isEqualTo(before);

        AgentFixture.Run started = host.restore(older, "libvirt://shop?start", ClientMachine::overwrite);
        assertWrites(1 << 20, started);
        assertThat(started.outcome.getTotals().getPhase()).isEqualTo(RestoreSpec.GUEST_RUNNING_PHASE);
        assertThat(sh("virsh domstate shop; virsh domblklist shop")).contains("running", "images/shop-vda.qcow2");

        sh("virsh destroy shop");
        assertWrites(3 << 19, host.restore(newer, "libvirt://shop?warm"));
        sh("qemu-img compare -f raw older.raw images/shop-vda.qcow2");
    }

    @Test
    void aRestoreKeepsAWarmDiskThatSomebodyHasWrittenTo() throws Exception {
        guest("mail", BIOS, "");
        Backup backup = host.backup("libvirt://mail").complete();
        complete(host.restore(backup, "libvirt://mail2?warm"));
        sh("qemu-io -c 'write -P 7 0 512' images/mail2-vda.qcow2");

        assertInUse(host.restore(backup, "libvirt://mail2?warm"), "Somebody else has written");
        assertThat(warnings(host.restore(backup, "libvirt://mail2"))).contains("mail2-vda.qcow2", "kept");

        sh("""
                qemu-img compare -U mail.qcow2 $(virsh -q domblklist mail2 | awk '{print $2}')
                qemu-io -c 'read -P 7 0 512' images/mail2-vda.qcow2
                """);
    }

    /** Backs up a guest that runs the test's Linux. Its second disk is sparse. */
    private static Backup linux(String name, String kernelOptions, String devices) throws IOException {
        Files.writeString(host.dir.resolve("new.xml"), """
                <domain type='qemu'><name>%1$s</name><memory unit='MiB'>160</memory><on_reboot>destroy</on_reboot><features><acpi/></features>
                <os><type arch='x86_64' machine='pc'>hvm</type><kernel>%2$s/vmlinuz</kernel><initrd>%2$s/initrd</initrd>
                <cmdline>quiet no_timer_check panic=-1 %3$s</cmdline></os><devices>
                <disk type='file'><driver type='qcow2'/><source file='$PWD/%1$s.qcow2'/><target dev='vda'/></disk>
                <disk type='file'><driver type='raw'/><source file='$PWD/%1$s.raw'/><target dev='vdb'/></disk>
                <channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>
                %4$s<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
                """.formatted(name, LINUX, kernelOptions, devices)
                .replace("$PWD", host.dir.toString()));
        sh("""
                qemu-img convert -O qcow2 %2$s/root.raw %1$s.qcow2; virsh define new.xml
                head -c 20M /dev/urandom >%1$s.raw; truncate -s 200G %1$s.raw; head -c 4096 /dev/urandom >>%1$s.raw
                """.formatted(name, LINUX));
        return host.backup("libvirt://" + name).complete();
    }

    private static void await(String condition) throws IOException {
        sh("n=0; until %s; do n=$((n + 1)); [ $n -lt 300 ]; sleep 1; done".formatted(condition));
    }

    /** The name in which the guest tells what it has found on its disk. */
    private static String awaitHostName(String guest) throws IOException {
        await("virsh domhostname " + guest + " --source agent");
        return sh("virsh domhostname " + guest + " --source agent");
    }

    @Test
    void aGuestStartsFromItsBackupAndOutlivesTheJob() throws Exception {
        Backup backup = linux("app", "", "");
        Backup other = host.backup("libvirt://app").complete();
        sh("virsh undefine app");
        beforeRead = () -> {
            if (!sh("virsh list --state-running --name").isEmpty()) {
                throw new IOException("the disk is away");
            }
        };
        assertThat(failed(host.restore(backup, "libvirt://app?start"))).contains("repeat this restore");
        beforeRead = () -> {};
        await("virsh domstate app --reason | grep 'I/O error'");
        assertThat(failed(host.restore(other, "libvirt://app?start", ClientMachine::overwrite)))
                .contains("not fully copied");

        failReadsAfter(40); // enough for the first disk
        assertThat(failed(host.restore(backup, "libvirt://app?start"))).contains("repeat this restore");
        beforeRead = () -> {};
        assertThat(awaitHostName("app")).isEqualTo("boot1-good0-bad0");
        sh("virsh domfsfreeze app; virsh destroy app; ! virsh start app");

        AgentFixture.Run resumed = host.restore(backup, "libvirt://app?start", ClientMachine::overwrite);

        assertThat(complete(resumed).getMessage()).contains("keeping its writes");
        assertThat(resumed.progress).extracting(Progress::getPhase).contains(RestoreSpec.GUEST_RUNNING_PHASE);
        assertThat(awaitHostName("app")).matches("boot2-good[1-9]\\d*-bad0");
        sh("qemu-img compare -U -f raw app.raw images/app-vdb.qcow2");
        assertThat(
                        sh(
                                "qemu-img info -U images/app-vda.qcow2; virsh dumpxml --inactive app; ls $ROOT/var/lib/libvirt/qemu"))
                .doesNotContain("nbd", "error_policy", ".sock");
    }

    /** The private libvirt has a {@code /run} of its own, so its QEMU fails to connect, as one under SELinux does. */
    @Test
    void aGuestThatCannotReachTheAgentIsWrittenFirst() throws Exception {
        Backup backup = linux("walled", "", "");
        sh("virsh undefine walled; echo scratch = $(mktemp -d /run/holdfast.XXXXXX) >>agent/libvirt.conf");
        try {
            assertThat(complete(host.restore(backup, "libvirt://walled?test")).getMessage())
                    .contains("has booted from a copy of its backup");
            assertNothingLeft();

            complete(host.restore(backup, "libvirt://walled?start"));

            assertThat(awaitHostName("walled")).isEqualTo("boot1-good0-bad0");
            sh("qemu-img compare -U -f raw walled.raw images/walled-vdb.qcow2");
            assertThat(sh("qemu-img info -U images/walled-vda.qcow2")).doesNotContain("nbd");
        } finally {
            sh("rmdir $(sed -n 's/^scratch = //p' agent/libvirt.conf); sed -i /^scratch/d agent/libvirt.conf");
        }
    }

    private static void assertNothingLeft() throws IOException {
        assertThat(sh("virsh list --all; ls -A images $ROOT/var/lib/libvirt/qemu"))
                .doesNotContain("holdfast");
    }

    private static void assertHasScreen(Outcome outcome) throws IOException {
        assertThat(ImageIO.read(new ByteArrayInputStream(outcome.getScreen().toByteArray()))
                        .getWidth())
                .isGreaterThan(300);
    }

    @Test
    void aTestBootsInIsolationAndLeavesNothing() throws Exception {
        sh("truncate -s 1M web.iso");
        Backup backup = linux("web", "", """
                        <interface type='user'><model type='virtio'/></interface>
                        <serial type='file'><source path='$PWD/web.log'/></serial>
                        <disk type='file' device='cdrom'><source file='$PWD/web.iso'/><target dev='hdc'/></disk>
                        """);
        sh("virsh start --paused web; rm web.log");
        assertThat(failed(host.restore(backup, "libvirt://web?test", order -> order.setElsewhere(true))))
                .contains("vmlinuz", "trusted");
        beforeRead = () -> sh("virsh list --name | grep holdfast-test | xargs -r virsh dumpxml >>seen.xml");

        Outcome outcome = complete(host.restore(backup, "libvirt://web?test"));

        beforeRead = () -> {};
        assertThat(outcome.getMessage()).contains("has booted from its backup");
        assertHasScreen(outcome);
        assertThat(sh("cat seen.xml")).contains("link state='down'").doesNotContain("web.", "type='user'");
        assertThat(sh("virsh domstate web; ls")).contains("paused").doesNotContain("web.log");
        assertNothingLeft();

        sh("virsh destroy web");
        complete(host.restore(backup, "libvirt://web?warm"));
        String before = warmFiles("web");
        assertThat(complete(host.restore(backup, "libvirt://web?test")).getMessage())
                .contains("has booted from its warm copy");
        assertThat(warmFiles("web")).isEqualTo(before);
        assertWrites(0, host.restore(backup, "libvirt://web?warm"));
        assertNothingLeft();
    }

    @Test
    void theFirstBackupOfAStartedGuestWaitsForItsAgent() throws Exception {
        Backup backup = linux("young", "", "");
        sh("virsh undefine young");
        complete(host.restore(backup, "libvirt://young?warm"));
        complete(host.restore(backup, "libvirt://young?start"));

        Backup first = host.backup("libvirt://young").complete();

        assertThat(first.run().log.toString()).contains("has frozen the file systems");
    }

    @Test
    void aGuestThatDoesNotBootFailsItsTest() throws Exception {
        Backup panics = linux("broken", "rdinit=/missing", "");
        assertThat(failed(host.restore(panics, "libvirt://broken?test"))).containsAnyOf("stopped", "crashed");

        sh("echo boot-seconds = 5 >>agent/libvirt.conf");
        guest(
                "blank",
                "<os firmware='efi'><type arch='x86_64' machine='q35'>hvm</type></os>",
                "<tpm><backend type='emulator' version='2.0'/></tpm>");
        AgentFixture.Run run = host.restore(
                host.backup("libvirt://blank").complete(), "libvirt://blank?test", order -> order.setElsewhere(true));

        assertThat(failed(run)).contains("has not booted");
        assertHasScreen(run.outcome);
        assertNothingLeft();
        assertThat(sh("ls $ROOT/var/lib/libvirt/swtpm")).isEqualTo(sh("virsh domuuid blank"));
    }

    @Test
    void anOwnersRestoreTestBootsAGuest() throws Exception {
        linux("owned", "", "");
        sh("virsh detach-disk owned vdb --config");
        Backup backup = host.backup("libvirt://owned").complete();
        Path folder = host.dir.resolve("owners-test");

        AgentFixture.Run run = host.fixture.run(host.fixture
                .restoreOrder(backup.order(), backup.outcome(), folder)
                .setOutput(host.fixture.agentId("WRITE:copy:test", folder.toString()))
                .build());

        complete(run);
        assertThat(run.log.toString()).contains("has booted");
        assertThat(ImageIO.read(folder.resolve("owned-screen.png").toFile())).isNotNull();
        assertNothingLeft();
    }

    /** Loses a guest with all that the agent knows of it, and restores it as a plan does. */
    private static AgentFixture.Run recover(Backup backup, String name) throws IOException {
        sh("virsh destroy %1$s || true; virsh undefine %1$s; rm -rf agent/guests".formatted(name));
        return host.restore(backup, "libvirt://" + name + "?start", order -> order.setByPlan(true));
    }

    /** Runs a plan's step that starts a guest. @return how often it warns */
    private static int startByPlan(String name) throws IOException {
        JobMonitor monitor = new JobMonitor((_, _, _) -> {});
        var _ = GuestPower.start(host.dir.resolve("agent"), name, monitor);
        return monitor.warnings();
    }

    @Test
    void aPlanStartsAGuestThatAHookShutsDownForEachBackup() throws Exception {
        guest("nightly", BIOS, "");
        host.program("agent/hooks/off", "virsh -c %s destroy nightly".formatted(sh("virsh uri")));
        JobOrder.Builder order = host.order("libvirt://nightly");
        order.getBackupBuilder().setRunBefore("off").setRunSeconds(300);
        Backup backup = new Backup(order.build(), host.fixture.run(order.build())).complete();
        assertThat(sh("virsh domstate nightly")).isEqualTo("shut off");

        complete(recover(backup, "nightly"));

        assertThat(sh("virsh domstate nightly")).isEqualTo("running");
    }

    @Test
    void aPlanLeavesARetiredGuestOffOnEitherHost() throws Exception {
        guest("old", BIOS, "");
        sh("virsh destroy old; touch -d '4 days ago' old.qcow2 $ROOT/var/log/libvirt/qemu/old.log");
        Backup backup = host.backup("libvirt://old").complete();
        assertThat(startByPlan("old")).isZero();
        assertThat(sh("virsh domstate old")).isEqualTo("shut off");

        assertThat(complete(recover(backup, "old")).getMessage()).contains("retired");

        assertThat(startByPlan("old")).isZero();
        assertThat(sh("virsh domstate old")).isEqualTo("shut off");
    }

    @Test
    void aPlanWarnsOfAGuestThatHasRunUnseenUnlessItHasAutostart() throws Exception {
        guest("maybe", BIOS, "");
        sh("virsh destroy maybe; touch -d '4 days ago' maybe.qcow2");
        Backup unknown = host.backup("libvirt://maybe").complete();
        sh("virsh autostart maybe");
        Backup withAutostart = host.backup("libvirt://maybe").complete();

        assertThat(warnings(recover(unknown, "maybe"))).contains("virsh start 'maybe'");
        assertThat(startByPlan("maybe")).isOne();
        assertThat(sh("virsh domstate maybe")).isEqualTo("shut off");

        complete(recover(withAutostart, "maybe"));
        assertThat(sh("virsh domstate maybe")).isEqualTo("running");
    }

    @Test
    void aGuestWithoutADiskIsBackedUpFollowedTestedAndStarted() throws Exception {
        sh("""
                echo "<domain type='qemu'><name>netboot</name><memory unit='MiB'>64</memory>%s</domain>" >new.xml
                virsh define new.xml; virsh start --paused netboot
                """.formatted(BIOS));
        String uuid = sh("virsh domuuid netboot");
        Backup running = host.backup("libvirt://netboot").complete();
        sh("virsh destroy netboot");
        Backup off = host.backup("libvirt://netboot").complete();

        complete(host.restore(running, "libvirt://netboot?warm"));
        complete(host.restore(off, "libvirt://netboot?warm"));
        assertThat(complete(host.restore(off, "libvirt://netboot?test")).getMessage())
                .contains("boot is not tested");
        complete(recover(off, "netboot"));

        assertThat(sh("virsh list --state-running --uuid")).isEqualTo(uuid);
    }

    @Test
    void aGuestIsNeverForcedOff() throws Exception {
        Path home = host.dir.resolve("agent");
        guest("deaf", BIOS, "");
        GuestPower.noteRunningGuests(home, QUIET);
        sh("virsh destroy deaf");
        GuestPower.shutDown(home, "deaf", Duration.ZERO, QUIET);
        GuestPower.shutDown(home, "nobody", Duration.ZERO, QUIET);
        GuestPower.start(home, "deaf", QUIET);
        GuestPower.start(home, "deaf", QUIET);

        assertThatThrownBy(() -> GuestPower.shutDown(home, "deaf", Duration.ofSeconds(1), QUIET))
                .hasMessageContaining("has not shut down");
        assertThat(sh("virsh domstate deaf")).isEqualTo("running");
        assertThatThrownBy(() -> GuestPower.start(home, "nobody", QUIET)).hasMessageContaining("no guest nobody");
    }
}
