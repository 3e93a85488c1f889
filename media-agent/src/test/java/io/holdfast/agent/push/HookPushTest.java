package io.holdfast.agent.push;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.holdfast.agent.packages.HookStatement;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.agent.proto.v1.InstalledHook;
import io.holdfast.agent.proto.v1.PushRequest;
import io.holdfast.agent.proto.v1.QueryReply;
import io.holdfast.agent.proto.v1.QueryRequest;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.agent.stream.HookRunner;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.standard.Sha256;
import io.holdfast.transport.tls.TestPki;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An agent to which hooks are pushed over the real wire. */
@Tag("slow")
@Tag("gate")
class HookPushTest {
    private static final String FIRST = "#!/bin/sh\necho first >../ran\n";
    private static final String SECOND = "#!/bin/sh\necho second >../ran\n";
    private static final List<String> OTHER = List.of(new UUID(1, 2).toString());

    private AgentFixture fixture;
    private TlsMaterial admin;
    private List<String> own;
    private Path hooks;
    private long millis;

    @BeforeEach
    void start(@TempDir Path dir) throws Exception {
        fixture = new AgentFixture(dir, new MemoryChunkStore(UUID.randomUUID()));
        admin = fixture.pki.member("operator", "ada");
        own = List.of(fixture.agentTls.identity().id());
        hooks = dir.resolve("agent/hooks");
    }

    @AfterEach
    void stop() throws Exception {
        fixture.close();
    }

    @Test
    void aHookRunsIsReplacedAndIsRemoved() throws Exception {
        List<String> fleet = IntStream.range(1, HookStatement.MAX_CLIENTS)
                .mapToObj(i -> new UUID(1, i).toString())
                .toList();
        say(shop(FIRST, own).with(file(FIRST), fleet, millis));
        assertThat(tell().getHooks(0).getSha256()).isEmpty();
        push("shop", FIRST);
        assertThat(run()).isEqualTo("first\n");

        restart();
        say(shop(SECOND, own));
        assertThat(tell().getHooks(0).getSha256()).isEqualTo(Sha256.hex(FIRST));
        push("shop", SECOND);
        assertThat(run()).isEqualTo("second\n");

        say(shop(SECOND, OTHER));
        assertThat(tell().getHooksList()).isEmpty();
        assertThat(hooks).isEmptyDirectory();
    }

    @Test
    void onlyWhatAnAdministratorHasSignedForThisClientAndNameIsTaken() {
        assertRefused("shop", FIRST, "no administrator has added it");
        for (TlsMaterial signer : List.of(
                fixture.nodeTls,
                fixture.agentTls,
                fixture.pki.operator("backup-operator,restore-operator"),
                new TestPki().member("operator", "ada"))) {
            assertThat(tell(SignedAdminStatement.sign(shop(FIRST, own), signer)).getRefusedList())
                    .hasSize(1);
        }
        SignedAdminStatement forOther = say(shop(FIRST, OTHER));
        assertRefused("shop", FIRST, "signed this file for this client");
        ByteString moved = ByteString.copyFromUtf8(shop(FIRST, own).json().print());
        assertThat(tell(SignedAdminStatement.of(
                                forOther.wire().toBuilder().setBody(moved).build()))
                        .getRefused(0))
                .contains("its signature is not that of");

        say(shop(FIRST, own));
        assertRefused("thaw", FIRST, "no administrator has added it");
        assertRefused("shop", SECOND, "signed this file for this client");
        assertThatThrownBy(() -> push("shop", Sha256.hex(FIRST), FIRST.replace("first", "other")))
                .hasMessageContaining("are not package");
        fixture.agentTls.setRevocations(who -> Optional.of(Instant.MAX).filter(_ -> who.equals("operator/ada")));
        assertRefused("shop", FIRST, "revoked");
        assertThat(hooks.resolve("shop")).doesNotExist();
    }

    @Test
    void anOlderFileComesBackOnlyIfAnAdministratorChoosesItAgain() throws Exception {
        HookStatement first = shop(FIRST, own);
        SignedAdminStatement old = say(first);
        for (HookStatement later : List.of(shop(SECOND, own), shop(SECOND, OTHER))) {
            say(later);
            restart();
            assertThat(tell(old).getRefused(0)).contains("knows a later statement");
            // What an administrator signs for another client, after a node has shown the old statement.
            HookStatement carried = first.with(file(FIRST), OTHER, millis + 1);
            assertThat(tell(SignedAdminStatement.sign(carried, admin)).getRefused(0))
                    .contains("brings back a file");
            assertRefused("shop", FIRST, "signed this file for this client");
        }
        HookStatement again = shop(FIRST, own);
        say(again);
        say(again.with(file(SECOND), OTHER, ++millis));
        push("shop", FIRST);
        assertThat(run()).isEqualTo("first\n");
    }

    @Test
    void aFileThatWasPlacedOrChangedByHandStaysInUseAndIsNamed() throws Exception {
        Path file = Files.writeString(Files.createDirectory(hooks).resolve("shop"), FIRST);
        Stream.of(hooks, file).forEach(path -> chmod(path, "rwx------"));
        say(shop(FIRST, own));
        push("shop", FIRST);
        assertThat(tell().getHooks(0))
                .extracting(InstalledHook::getSha256, InstalledHook::getProblem)
                .containsExactly(Sha256.hex(FIRST), "");
        chmod(file, "rw-------");
        assertThat(tell().getHooks(0).getProblem()).contains("not executable");
        chmod(file, "rwx------");

        say(shop(SECOND, own));
        assertThat(tell().getHooks(0).getProblem()).contains(file + " was placed or changed by hand");
        assertRefused("shop", SECOND, "by hand");
        say(shop(SECOND, OTHER));
        assertThat(run()).isEqualTo("first\n");

        Files.delete(file);
        say(shop(SECOND, own));
        push("shop", SECOND);
        Files.writeString(file, FIRST);
        assertThat(tell().getHooks(0).getProblem()).contains("by hand");
        assertRefused("shop", SECOND, "by hand");
        say(shop(SECOND, OTHER));
        assertThat(run()).isEqualTo("first\n");
    }

    @Test
    void aNameIsNoPath() {
        for (String name : List.of("../agent.json", ".holdfast-push", "a b", "", "shop.tmp")) {
            assertThatThrownBy(() -> HookStatement.none(name)).hasMessageContaining("hook name");
        }
    }

    private static void chmod(Path path, String mode) {
        try {
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static HookStatement.File file(String script) {
        return new HookStatement.File(Sha256.hex(script), script.length());
    }

    private HookStatement shop(String script, List<String> clients) {
        millis = Math.max(millis + 1, 1_700_000_000_000L);
        return HookStatement.none("shop").with(file(script), clients, millis);
    }

    private SignedAdminStatement say(HookStatement statement) {
        SignedAdminStatement signed = SignedAdminStatement.sign(statement, admin);
        assertThat(tell(signed).getRefusedList()).isEmpty();
        return signed;
    }

    private QueryReply tell(SignedAdminStatement... all) {
        return fixture.agent()
                .query(QueryRequest.newBuilder()
                        .setContext(fixture.context())
                        .setListHooks(true)
                        .addAllStatements(
                                Stream.of(all).map(SignedAdminStatement::wire).toList())
                        .build());
    }

    private void push(String name, String script) {
        push(name, Sha256.hex(script), script);
    }

    private void push(String name, String sha256, String content) {
        assertThat(fixture.agent()
                        .push(PushRequest.newBuilder()
                                .setContext(fixture.context())
                                .setHook(name)
                                .setSha256(sha256)
                                .setArchive(ByteString.copyFromUtf8(content))
                                .build())
                        .getAcknowledged())
                .isTrue();
    }

    private void assertRefused(String name, String script, String why) {
        assertThatThrownBy(() -> push(name, script)).hasMessageContaining(why);
    }

    private String run() throws IOException {
        new HookRunner(hooks).run("shop", Duration.ofSeconds(30), Map.of(), new byte[0]);
        return Files.readString(hooks.resolveSibling("ran"));
    }

    private void restart() throws Exception {
        fixture.service.close();
        fixture.agentHost.close();
        fixture.startAgent();
    }
}
