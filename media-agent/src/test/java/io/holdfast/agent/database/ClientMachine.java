package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.NamedSource;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Source;
import io.holdfast.transport.auth.JobTickets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A client's machine with an agent, which is ordered over the real wire as a node would. Needs root. */
final class ClientMachine implements AutoCloseable {
    /** A folder that every user may write to. */
    final Path dir = Files.createTempDirectory("holdfast-db-");

    final AgentFixture fixture;

    ClientMachine(Method... more) throws Exception {
        this(new MemoryChunkStore(UUID.randomUUID()), more);
    }

    ClientMachine(ChunkStore store, Method... more) throws Exception {
        sh("chmod 1777 . && mkdir -p agent/databases agent/exec");
        fixture = new AgentFixture(dir, store, more);
    }

    /** A backup that has ended. */
    record Backup(JobOrder order, AgentFixture.Run run) {
        Outcome outcome() {
            return run.outcome;
        }

        Backup complete() {
            ClientMachine.complete(run);
            return this;
        }
    }

    static Outcome complete(AgentFixture.Run run) {
        assertThat(run.outcome.getState())
                .as("%s %s", run.outcome.getMessage(), run.log)
                .isEqualTo(Outcome.State.COMPLETED);
        return run.outcome;
    }

    /** Why a job has failed. */
    static String failed(AgentFixture.Run run) {
        assertThat(run.outcome.getState()).as(run.outcome.getMessage()).isEqualTo(Outcome.State.FAILED);
        return run.outcome.getMessage();
    }

    /** Runs a script in the folder, which must succeed; answers what it said. */
    String sh(String script) throws IOException {
        Process process = new ProcessBuilder("sh", "-ec", "PATH=$PATH:/usr/sbin:/sbin; umask 022; " + script)
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.onExit().join().exitValue())
                .as("%s: %s", script, said)
                .isZero();
        return said.strip();
    }

    /** Writes a program of the shell. */
    void program(String path, String script) throws IOException {
        sh("mkdir -p $(dirname "
                + path
                + "); cat > "
                + path
                + " <<'END'\n#!/bin/sh\n"
                + script
                + "\nEND\nchmod 755 "
                + path);
    }

    private Endpoint agent() {
        return Identifier.parse(fixture.agentId("READ", "")).endpoint();
    }

    JobOrder.Builder order(String... sources) {
        JobOrder.Builder order = fixture.backupOrder(Path.of("/"), "incremental");
        if (sources.length == 1) {
            order.setInput(Source.parse(sources[0]).identifier(agent(), "READ").toString());
            order.getBackupBuilder().getFieldsBuilder().setDataPiece(sources[0]);
        } else {
            List<Identifier.Param> all = Stream.of(sources)
                    .map(s -> Identifier.keyValue("source", s))
                    .toList();
            order.setInput(new Identifier(agent(), "READ", all, "/").toString());
            Stream.of(sources)
                    .filter(Source::isNamed)
                    .forEach(s -> order.getBackupBuilder()
                            .addNamed(NamedSource.newBuilder()
                                    .setSource(s)
                                    .setInput(Source.parse(s)
                                            .identifier(agent(), "READ")
                                            .toString())));
        }
        return order.setTicket(fixture.ticket(order, fixture.storageTls));
    }

    Backup backup(String... sources) {
        JobOrder order = order(sources).build();
        return new Backup(order, fixture.run(order));
    }

    /** A backup that knows the one before. */
    Backup after(Backup before, String... sources) {
        JobOrder.Builder order = order(sources);
        ByteString piece = before.outcome().getPieceHeader();
        order.getBackupBuilder().setBefore(piece);
        order.setTicket(JobTickets.sign(
                JobTickets.parseUnverified(order.getTicket()).toBuilder()
                        .setPieces(piece)
                        .build(),
                fixture.nodeTls));
        return new Backup(order.build(), fixture.run(order.build()));
    }

    static void overwrite(RestoreOrder.Builder order) {
        order.setOverwrite(RestoreOrder.Overwrite.ALWAYS);
    }

    /** Lets the piece come as another client's would. */
    void foreign(RestoreOrder.Builder order) {
        order.setGrant(fixture.grant(order.getPieceHeader()));
    }

    JobOrder restoreOrder(Backup backup, String target, Consumer<RestoreOrder.Builder> how) {
        JobOrder.Builder order = fixture.restoreOrder(backup.order(), backup.outcome(), Path.of(target));
        if (Source.isNamed(target)) {
            order.setOutput(Source.parse(target).identifier(agent(), "WRITE").toString());
            order.getRestoreBuilder().setTarget(Source.parse(target).what());
        }
        how.accept(order.getRestoreBuilder());
        return order.build();
    }

    AgentFixture.Run restore(Backup backup, String target, Consumer<RestoreOrder.Builder> how) {
        return fixture.run(restoreOrder(backup, target, how));
    }

    AgentFixture.Run restore(Backup backup, String target) {
        return restore(backup, target, _ -> {});
    }

    /** Restores as a plan does, while a folder is the network mount {@code nas:/export}, whose server is away. */
    AgentFixture.Run restoreByPlanOnMount(Backup backup, String target, String folder) throws IOException {
        JobOrder order = restoreOrder(backup, target, ClientMachine::overwrite);
        Identifier input = Identifier.parse(order.getInput());
        List<Identifier.Param> params = new ArrayList<>(input.params());
        params.add(Identifier.keyValue(RestoreSpec.SOURCE_PARAM, target));
        Identifier ofPlan = new Identifier(input.endpoint(), input.method(), params, input.location());
        sh("mkdir -p %1$s; mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 nas:/export %1$s 3<>/dev/fuse"
                .formatted(folder));
        try {
            return fixture.run(order.toBuilder().setInput(ofPlan.toString()).build());
        } finally {
            sh("umount -l " + folder);
        }
    }

    /** Runs a step of the shell again and again, from its second time until the answer is closed. */
    AutoCloseable meanwhile(String step) throws Exception {
        sh("rm -f stop; " + step);
        Process loop = new ProcessBuilder("sh", "-ec", "while [ ! -e stop ]; do " + step + "\ndone")
                .directory(dir.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(dir.resolve("meanwhile.log").toFile())
                .start();
        return () -> {
            sh("touch stop");
            assertThat(loop.waitFor()).as(sh("cat meanwhile.log")).isZero();
        };
    }

    @Override
    public void close() throws IOException {
        fixture.close();
        sh("rm -rf --one-file-system " + dir);
    }
}
