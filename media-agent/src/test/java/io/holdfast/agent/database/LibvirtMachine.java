package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.memory.MemoryChunkStore;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** A machine with a private libvirt and an agent, and no cluster. Needs root. */
abstract class LibvirtMachine {
    static final String BIOS = "<os><type arch='x86_64' machine='pc'>hvm</type></os>";

    /** Runs before the storage reads a frame. */
    static volatile Fault beforeRead = () -> {};

    /** Runs before the storage commits a piece. */
    static volatile Fault beforeCommit = () -> {};

    /** The chunks that the storage was sent. */
    static final Set<ChunkId> SENT = ConcurrentHashMap.newKeySet();

    /** The chunks that the storage does not find until they are sent again. */
    static final Set<ChunkId> LOST = ConcurrentHashMap.newKeySet();

    static ClientMachine host;
    static Process daemon;

    interface Fault {
        void strike() throws IOException;
    }

    private static ChunkStore store() {
        ChunkStore inner = new MemoryChunkStore(UUID.randomUUID());
        return Reflection.newProxy(ChunkStore.class, (_, method, arguments) -> {
            Object result = method.invoke(inner, arguments);
            return !(result instanceof ClientVisibleFrames.Frames frames)
                    ? result
                    : new ClientVisibleFrames.ForwardingFrames(frames) {
                        @Override
                        public byte[] read(ChunkId id) throws IOException {
                            beforeRead.strike();
                            return super.read(id);
                        }

                        @Override
                        public void appendPiece(byte[] frame) throws IOException {
                            beforeCommit.strike();
                            super.appendPiece(frame);
                        }

                        @Override
                        public int append(byte[] frame, int offset, int length) throws IOException {
                            int number = super.append(frame, offset, length);
                            if (kind(number) == FrameKind.DATA) {
                                SENT.add(id(number));
                                LOST.remove(id(number));
                            }
                            return number;
                        }

                        @Override
                        public int number(ChunkId id) {
                            return LOST.contains(id) ? -1 : super.number(id);
                        }
                    };
        });
    }

    @BeforeAll
    static void start() throws Exception {
        host = new ClientMachine(store());
        daemon = new ProcessBuilder(System.getProperty("holdfast.sources") + "/ops/guest/libvirtd", host.dir.toString())
                .redirectErrorStream(true)
                .redirectOutput(host.dir.resolve("libvirt.log").toFile())
                .start();
        sh("""
                until virsh version >/dev/null 2>&1; do test -d $ROOT; sleep 0.2; done
                mkdir images
                cat >agent/libvirt.conf <<END
                uri = $LIBVIRT_DEFAULT_URI
                images = $PWD/images
                state = $ROOT/var/lib/libvirt
                END
                """);
    }

    @AfterAll
    static void stop() throws Exception {
        try (ClientMachine _ = host) {
            daemon.destroyForcibly().waitFor();
            host.sh("for link in loop-*; do [ ! -L $link ] || losetup -d $(readlink $link); done");
        }
    }

    /** Runs a script in which {@code virsh} reaches the daemon, and {@code $ROOT} has its files. */
    static String sh(String script) throws IOException {
        return host.sh("export LIBVIRT_DEFAULT_URI=qemu+unix:///system?socket=$PWD/libvirt-sock ROOT=/proc/%d/root; %s"
                .formatted(daemon.pid(), script));
    }

    /** Starts a paused guest whose disk vda is {@code NAME.qcow2}, with an internal snapshot. */
    static void guest(String name, String os, String devices) throws IOException {
        Files.writeString(
                host.dir.resolve("new.xml"), """
                <domain type='qemu'><name>%1$s</name><genid/><memory unit='MiB'>64</memory>%2$s<features><acpi/></features><devices>
                <disk type='file'><driver type='qcow2'/><source file='$PWD/%1$s.qcow2'/><target dev='vda'/></disk>
                %3$s<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
                """.formatted(name, os, devices).replace("$PWD", host.dir.toString()));
        sh("""
                head -c 2M /dev/urandom >data; qemu-img convert -f raw -O qcow2 data %1$s.qcow2; qemu-img snapshot -c early %1$s.qcow2
                virsh define new.xml; virsh start --paused %1$s
                """.formatted(name));
    }

    static String disk(String file) {
        return "disk://" + host.dir.resolve(file);
    }

    static String warnings(AgentFixture.Run run) {
        assertThat(run.outcome.getState())
                .as(run.outcome.getMessage())
                .isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        return run.logOf(LogLine.Level.WARNING).toString();
    }
}
