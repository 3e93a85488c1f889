package io.holdfast.agent.method;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.files.FilesMethod;
import io.holdfast.agent.piece.PartPieces;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.piece.StreamSource;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.QueryRequest;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.agent.service.TestTree;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An agent with a second method, ordered over the real wire. */
@Tag("slow")
class MethodRegistryTest {
    @TempDir
    Path dir;

    private final Map<String, byte[]> databases = new ConcurrentHashMap<>();
    private AgentFixture fixture;
    private Path source;

    /** Databases that live in memory. */
    private record Dumps(String name, String version, Map<String, byte[]> databases) implements Method {
        @Override
        public Parameters sourceParameters() {
            return new Parameters(List.of(), List.of("user"));
        }

        @Override
        public Parameters targetParameters() {
            return new Parameters(List.of(), List.of());
        }

        @Override
        public Transfer source(Backup backup) {
            return (storage, monitor) -> {
                byte[] dump = databases.get(backup.input().location());
                var writer = new PieceWriter(backup.piece(), backup.keys(), storage, monitor, PartPieces.Notes.NONE);
                var piece = (PieceWriter.Committed) writer.write(new StreamSource(new ByteArrayInputStream(dump)));
                return Outcome.newBuilder()
                        .setState(Outcome.State.COMPLETED)
                        .setPieceHeader(WireCodec.bytes(piece.header()));
            };
        }

        @Override
        public Transfer target(Restore restore) {
            return (storage, monitor) -> {
                databases.put(restore.output().location(), StreamSource.read(storage, restore.key(), restore.header()));
                return Outcome.newBuilder().setState(Outcome.State.COMPLETED);
            };
        }
    }

    @BeforeEach
    void start() throws Exception {
        source = Files.createDirectory(dir.resolve("source"));
        Files.writeString(source.resolve("file"), "text");
        fixture = new AgentFixture(dir, new MemoryChunkStore(UUID.randomUUID()), new Dumps("dump", "7", databases));
    }

    @AfterEach
    void stop() throws Exception {
        fixture.close();
    }

    @Test
    void aDatabaseComesBackUnderAnotherName() {
        databases.put("orders", TestTree.random(1, 3 << 20));
        JobOrder backup = backup("READ:dump,user:admin", "orders");
        completed(restore(backup, completed(backup), "WRITE:dump", "copy"));
        assertThat(databases.get("copy")).isEqualTo(databases.get("orders"));
    }

    @Test
    void filesMayBeNamedAndNeedNotBe() {
        for (String how : List.of("READ", "READ:one-file-system", "READ:files,one-file-system")) {
            assertThat(completed(backup(how, source.toString())).getFilesTotal())
                    .isEqualTo(1);
        }
    }

    @Test
    void anUnknownMethodOrParameterIsRefusedByName() {
        assertThatThrownBy(() -> fixture.run(backup("READ:tape", "orders")))
                .satisfies(e -> assertThat(RpcErrors.of(e).getMessage())
                        .contains("no method 'tape'. Correct the name")
                        .hasSizeLessThan(300)
                        .satisfies(said -> assertThat(said.replace(" dump,", ""))
                                .endsWith("has " + String.join(", ", Source.BUILT_IN))));
        assertThatThrownBy(() -> fixture.run(backup("READ:dump,one-file-system", "orders")))
                .hasMessageContaining("method dump has no parameter 'one-file-system' (it has [user:VALUE])");
        assertThatThrownBy(() -> fixture.run(backup("READ:user:admin", "/")))
                .hasMessageContaining("method files has no parameter 'user'");
    }

    @Test
    void amongSeveralSourcesOneThatNoMethodReadsFailsAlone() {
        Endpoint agent = Identifier.parse(fixture.agentId("READ", "")).endpoint();
        List<String> named = List.of("postgresql://orders", "sqlite:///a.db?speed:9", "dump://orders");
        JobOrder.Builder order = fixture.backupOrder(Path.of("/"), "full");
        List<Identifier.Param> all = new ArrayList<>(List.of(Identifier.keyValue("source", source.toString())));
        for (String one : named) {
            all.add(Identifier.keyValue("source", one));
            order.getBackupBuilder()
                    .addNamedBuilder()
                    .setSource(one)
                    .setInput(Source.parse(one).identifier(agent, "READ").toString());
        }
        order.setInput(new Identifier(agent, "READ", all, "/").toString());

        Outcome outcome = completed(order.build());

        assertThat(outcome.getSourceFilesList()).containsExactly(1L, -1L, -1L, -1L);
        assertThat(outcome.getMessage())
                .contains(
                        "postgresql://orders has failed",
                        "no method 'postgresql'. Correct the name",
                        "no parameter 'speed'",
                        "the only source");
    }

    @Test
    void aRestoreTakesWhatANodeSaysAndNothingElse() {
        JobOrder backup = backup("READ", source.toString());
        Outcome made = completed(backup);
        String target = dir.resolve("target").toString();
        assertThatThrownBy(() -> fixture.run(restore(backup, made, "WRITE:SETTINGS", target)))
                .hasMessageContaining("no method 'SETTINGS'");
        assertThatThrownBy(() -> fixture.run(restore(backup, made, "WRITE:speed:9", target)))
                .hasMessageContaining("no parameter 'speed'");
        assertThat(Path.of(target)).doesNotExist();
        String all = "WRITE:overwrite,overwrite:older,dry-run,from:a,include:a/b,without:c";
        completed(restore(backup, made, all, target));
    }

    @Test
    void theAgentTellsTheVersionOfAMethod() {
        QueryRequest.Builder query = QueryRequest.newBuilder().setContext(fixture.context());
        assertThat(fixture.agent().query(query.setMethod("dump").build()).getVersion())
                .isEqualTo("7");
        assertThat(fixture.agent().query(query.setMethod("tape").build()).getPresent())
                .isFalse();
    }

    @Test
    void aNameMeansOneThing() {
        Method files = new FilesMethod("1", dir, 1, AgentFixture.AHEAD);
        for (String name : List.of("files", "one-file-system", "dry-run")) {
            assertThatThrownBy(() -> new MethodRegistry(files, List.of(new Dumps(name, "1", databases))))
                    .hasMessageContaining("'" + name + "' is taken");
        }
    }

    private JobOrder backup(String how, String location) {
        return fixture.backupOrder(Path.of(location), "full")
                .setInput(fixture.agentId(how, location))
                .build();
    }

    private JobOrder restore(JobOrder backup, Outcome made, String how, String location) {
        return fixture.restoreOrder(backup, made, Path.of(location))
                .setOutput(fixture.agentId(how, location))
                .build();
    }

    private Outcome completed(JobOrder order) {
        Outcome outcome = fixture.run(order).outcome;
        assertThat(outcome.getState())
                .as(outcome.getMessage())
                .isIn(Outcome.State.COMPLETED, Outcome.State.COMPLETED_WITH_WARNINGS);
        return outcome;
    }
}
