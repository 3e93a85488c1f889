package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Continuous protection of guests. A job takes one state at its start and one at its end, so no test waits for a minute. */
@Timeout(120)
class GuestStatesIT extends LibvirtMachine {
    private static final int BLOCK = 512 << 10;

    @AfterEach
    void reset() throws IOException {
        beforeRead = () -> {};
        beforeCommit = () -> {};
        LOST.clear();
        sh("for id in $(virsh list --id); do virsh destroy $id; done");
    }

    /** A running continuous job. */
    private static final class Job {
        final JobOrder order;
        final Iterator<JobEvent> events;
        final AgentFixture.Run run = new AgentFixture.Run();
        Progress first = Progress.getDefaultInstance();

        Job(String source, Backup... before) {
            // A whole minute would bring a state that the test does not expect.
            while (Instant.now().getEpochSecond() % 60 >= 52) {
                Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(100));
            }
            JobOrder.Builder builder = host.order(source);
            builder.getBackupBuilder()
                    .setLevel(Continuous.ORDER_LEVEL)
                    .setPiece(WireCodec.bytes(Uuid7.of(
                            Instant.now().toEpochMilli(), 0, UUID.randomUUID().getLeastSignificantBits())))
                    .setBefore(ByteString.copyFrom(Stream.of(before)
                            .map(backup -> backup.outcome().getPieceHeader())
                            .toList()))
                    .getFieldsBuilder()
                    .setType("libvirt/log")
                    .setBackupTimeMicros(Instant.now().toEpochMilli() * 1000);
            order = builder.setTicket(host.fixture.ticket(builder, host.fixture.storageTls))
                    .build();
            events = host.fixture.agent().run(order);
        }

        /** Reads events up to a matching one, or to the job's end. */
        JobEvent await(Predicate<JobEvent> wanted) {
            while (true) {
                JobEvent event = events.next();
                if (event.hasLog()) {
                    run.log.add(event.getLog());
                }
                if (event.hasOutcome()) {
                    run.outcome = event.getOutcome();
                }
                if (event.hasOutcome() || wanted.test(event)) {
                    return event;
                }
            }
        }

        Job awaitState() {
            JobEvent event = await(next -> next.getProgress().getCoveredSecond() > 0);
            assertThat(event.hasProgress()).as("%s %s", event, run.log).isTrue();
            first = event.getProgress();
            return this;
        }

        String until() {
            return "until:" + Instant.ofEpochSecond(first.getCoveredSecond());
        }

        Backup awaitEnd() {
            await(_ -> false);
            return new Backup(order, run);
        }

        Backup finish() {
            host.fixture
                    .agent()
                    .cancel(CancelRequest.newBuilder()
                            .setContext(host.fixture.context())
                            .setJob(order.getJob())
                            .build());
            return awaitEnd();
        }
    }

    /** Fills the start of a block of a running guest's disk with one byte. */
    private static void write(String guest, int block, int value) throws IOException {
        sh("""
                for command in 'write -P %d %d 512' flush; do
                    virsh qemu-monitor-command --hmp %s "qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend \\"$command\\""
                done
                """.formatted(value, block * BLOCK, guest));
    }

    private static void assertHas(Backup backup, String params, String image) throws IOException {
        sh("rm -f restored.raw");
        complete(host.restore(backup, disk("restored.raw") + params));
        sh("qemu-img compare -U restored.raw " + image);
    }

    private static long bytesRead(Backup backup) {
        return backup.outcome().getTotals().getBytesRead();
    }

    private static void assertReadsBlocks(int blocks, Backup backup) {
        assertThat(bytesRead(backup.complete()) / BLOCK)
                .as("%s", backup.run().log)
                .isEqualTo(blocks);
    }

    private static void assertHasOneState(Backup backup) throws IOException {
        Map<String, String> fields = PieceHeader.parse(host.fixture.store.read(
                        WireCodec.chunkId(backup.outcome().getPieceHeader())))
                .record()
                .optional();
        Coverage coverage = Coverage.of(fields).orElseThrow();
        assertThat(Continuous.lastChange(fields)).isEqualTo(coverage.from()).isBefore(coverage.until());
    }

    @Test
    void eachStateIsRestoredAndAWarmCopyMovesBetweenThem() throws Exception {
        guest("web", BIOS, "");
        Job job = new Job("libvirt://web").awaitState();
        sh("qemu-img convert -U web.qcow2 first.raw");
        write("web", 1, 7);

        Backup states = job.finish();

        assertReadsBlocks(5, states);
        assertHas(states, "", "web.qcow2");
        assertHas(states, "?" + job.until(), "first.raw");
        complete(host.restore(states, "libvirt://web2?warm"));
        assertThat(complete(host.restore(states, "libvirt://web2?warm," + job.until()))
                        .getMessage())
                .contains(BLOCK + " bytes were written");
        sh("qemu-img compare first.raw images/web2-vda.qcow2");
        assertThatThrownBy(() -> host.restore(states, "libvirt://web2?until:noon"))
                .hasMessageContaining("not a time");

        Backup idle = new Job("libvirt://web", states).awaitState().finish();

        assertReadsBlocks(0, idle);
        assertHasOneState(idle);
        assertThat(sh("virsh checkpoint-list web --name").lines()).hasSize(2);
    }

    @Test
    void scheduledBackupsAndStatesBuildOnEachOther() throws Exception {
        guest("db", BIOS, "");
        sh("mkdir files; touch files/one");
        String[] sources = {"libvirt://db", host.dir + "/files"};
        Backup night = host.backup(sources).complete();
        write("db", 0, 1);
        Job job = new Job("libvirt://db", night).awaitState();
        write("db", 1, 2);

        night = host.after(night, sources);
        assertReadsBlocks(1, night);
        write("db", 2, 3);
        JobOrder.Builder full = host.order("libvirt://db");
        full.getBackupBuilder().setLevel("full");
        Iterator<JobEvent> fullEvents = host.fixture.agent().run(full.build());
        Backup single = host.after(night, "libvirt://db"); // at the same time
        assertReadsBlocks(4, new Backup(full.build(), AgentFixture.collect(fullEvents)));
        assertReadsBlocks(2, single);
        assertHas(single, "", "db.qcow2");
        Backup states = job.finish();

        assertReadsBlocks(3, states);
        assertHas(states, "", "db.qcow2");
        assertThat(sh("virsh checkpoint-list db --name").lines()).hasSizeLessThanOrEqualTo(4);

        sh("touch -d yesterday agent/guests/*.followed");
        host.after(single, "libvirt://db").complete();
        assertThat(sh("virsh checkpoint-list db --name")).doesNotContain("state");
    }

    @Test
    void aStateThatIsNotStoredLosesNoWrite() throws Exception {
        guest("lost", BIOS, "");
        SENT.clear();
        Job job = new Job("libvirt://lost").awaitState();
        write("lost", 0, 1);
        beforeCommit = () -> {
            throw new IOException("the disk is away");
        };
        failed(job.finish().run());
        beforeCommit = () -> {};

        Job next = new Job("libvirt://lost").awaitState();
        assertThat(next.first.getBytesRead() / BLOCK).isEqualTo(1);
        assertHas(next.finish(), "?" + next.until(), "lost.qcow2");

        LOST.addAll(SENT);
        Job lacking = new Job("libvirt://lost");
        lacking.await(event -> event.getLog().getMessage().contains("lacks chunks"));
        Backup mended = lacking.finish();
        assertThat(warnings(mended.run())).contains("lacks chunks");
        assertHas(mended, "", "lost.qcow2");
    }

    @Test
    void aGuestIsFollowedThroughItsStopItsStartAndItsReplacement() throws Exception {
        guest("lab", BIOS, "");
        Job job = new Job("libvirt://lab").awaitState();
        write("lab", 3, 1);
        sh("virsh destroy lab --graceful");
        Backup stopped = job.finish();
        assertReadsBlocks(5, stopped);
        assertHas(stopped, "", "lab.qcow2");

        host.backup("libvirt://lab").complete();
        job = new Job("libvirt://lab").awaitState();
        sh("virsh start --paused lab");
        write("lab", 2, 2);
        Backup started = job.finish();
        assertReadsBlocks(2, started); // the bitmap is from before the stop
        assertHas(started, "", "lab.qcow2");

        sh("virsh destroy lab --graceful");
        job = new Job("libvirt://lab").awaitState();
        complete(host.restore(stopped, "libvirt://lab", ClientMachine::overwrite));
        assertHas(job.finish(), "", "images/lab-vda.qcow2");

        Backup off = new Job("libvirt://lab").awaitState().finish();
        assertReadsBlocks(0, off);
        assertHasOneState(off);
    }

    @Test
    void aBitmapThatMayHaveMissedWritesIsNotUsed() throws Exception {
        guest("crash", BIOS, "");
        Job job = new Job("libvirt://crash").awaitState();
        sh("virsh destroy crash --graceful; cp crash.qcow2 aside.qcow2; qemu-io -c 'write -P 1 0 512' crash.qcow2");
        job.finish().complete();
        sh("cp aside.qcow2 crash.qcow2");
        job = new Job("libvirt://crash").awaitState();
        sh("virsh start --paused crash");
        assertHas(job.finish(), "?" + job.until(), "aside.qcow2");

        sh("virsh destroy crash --graceful; virsh start --paused crash");
        write("crash", 1, 2);
        sh("nsenter -p -t $(pgrep -P %d) kill -9 $(cat $ROOT/run/libvirt/qemu/crash.pid)".formatted(daemon.pid()));
        sh("until virsh domstate crash | grep off; do sleep 0.1; done");
        Backup crashed = new Job("libvirt://crash").awaitState().finish();
        assertReadsBlocks(4, crashed);
        assertHas(crashed, "", "crash.qcow2");
    }

    @Test
    void aDiskWithoutABitmapIsRefused() throws Exception {
        sh("truncate -s 1M plain.raw");
        guest("raw", BIOS, "<disk type='file'><source file='$PWD/plain.raw'/><target dev='vdb'/></disk>");

        assertThat(failed(new Job("libvirt://raw").awaitEnd().run())).contains("qcow2", "skip:vdb");
        assertThatThrownBy(() -> new Job("libvirt://raw?checkpoints:no").awaitEnd())
                .hasMessageContaining("without checkpoints");
        host.backup("libvirt://raw").complete();
    }

    @Test
    void anUnfinishedStartIsContinuedOnlyFromItsOwnState() throws Exception {
        guest("app", BIOS, "");
        // More than is read ahead before the guest runs.
        sh(
                "virsh destroy app; head -c 20M /dev/urandom >data; qemu-img convert -O qcow2 data app.qcow2; virsh start --paused app");
        Job job = new Job("libvirt://app").awaitState();
        write("app", 3, 7);
        Backup states = job.finish();
        Backup later = new Job("libvirt://app").awaitState().finish();
        sh("virsh destroy app --graceful");
        beforeRead = () -> {
            if (!sh("virsh list --state-running --name").isEmpty()) {
                throw new IOException("the disk is away");
            }
        };
        assertThat(failed(host.restore(states, "libvirt://app2?start"))).contains("repeat this restore");
        beforeRead = () -> {};

        Job beside = new Job("libvirt://app2");
        beside.await(event -> event.getLog().getMessage().contains("a restore is still copying"));
        assertThat(beside.finish().outcome().getState()).isEqualTo(Outcome.State.CANCELLED);
        assertThat(failed(host.restore(states, "libvirt://app2?start," + job.until())))
                .contains("not fully copied");
        // A checkpoint is superseded by a piece with another id.
        assertThat(complete(host.restore(later, "libvirt://app2?start")).getMessage())
                .contains("keeping its writes");
        sh("qemu-img compare -U app.qcow2 images/app2-vda.qcow2");
    }
}
