package io.holdfast.node.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.VaultApi;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.api.VaultView.State;
import io.holdfast.node.cli.HoldfastCommand;
import io.holdfast.node.cli.forms.FilledCommandForm;
import io.holdfast.node.cli.forms.InServerCommandRunner;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.node.rest.PortalSessionResolver;
import io.holdfast.node.rest.RestServer;
import io.holdfast.standard.VaultResource;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command against a fake leader. */
@Tag("slow")
class VaultCommandTest {

    private static final String KEY = "aws_access_key_id = ID\naws_secret_access_key = hunter2\n";
    private static final String PEM = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----";
    private static final FakeNodeApi NODE = new FakeNodeApi("l1", "ACTIVE", true);
    private static final List<VaultApi.VaultPreparation> PREPARED = new CopyOnWriteArrayList<>();

    /** The answers to come; the last one stays. */
    private static final List<VaultView> VIEWS = new CopyOnWriteArrayList<>();

    @TempDir
    static Path temp;

    private static Path context;
    private static RestServer server;

    private final StringWriter said = new StringWriter();

    @BeforeAll
    static void start() throws IOException {
        Path cluster = temp.resolve("cluster");
        Path passphrase = Files.writeString(temp.resolve("passphrase"), "correct horse\n");
        PrintWriter ignored = new PrintWriter(new StringWriter());
        assertThat(HoldfastCommand.run(
                        ignored, ignored, "init", cluster.toString(), "--name=acme", "--passphrase-file=" + passphrase))
                .isZero();
        server = RestServer.start(
                "127.0.0.1",
                0,
                TlsMaterial.load(cluster.resolve("nodes/l1/identity")),
                Apis.answering(VaultCommandTest::answer),
                (_, _, _) -> {},
                (_, _) -> {},
                InstantSource.system(),
                PortalSessionResolver.NONE);
        context = Files.writeString(
                cluster.resolve("operator/test.json"),
                Files.readString(ClusterFolderLayout.contextFile(cluster))
                        .replaceAll("127[0-9.]+:8443", "127.0.0.1:" + server.port()));
    }

    private static Object answer(Apis.Call call) {
        return switch (call.argument()) {
            case VaultApi.VaultPreparation request -> {
                PREPARED.add(request);
                yield request.credentials() == null
                        ? request.vault()
                        : request.vault().with(VaultResource.SEALED_KEY, "c2VhbGVk");
            }
            case VaultApi.VaultCheck _ -> VIEWS.getFirst();
            case ResourceView put -> {
                Object saved = call.on(NODE);
                NODE.resources.clear();
                NODE.resources.add(put);
                yield saved;
            }
            case null, default ->
                call.name().equals("vaults")
                        ? List.of(VIEWS.size() > 1 ? VIEWS.removeFirst() : VIEWS.getFirst())
                        : call.on(Apis.of(NODE));
        };
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void clear() {
        NODE.resources.clear();
        PREPARED.clear();
        VIEWS.clear();
    }

    private int holdfast(String... args) {
        List<String> all = new ArrayList<>(List.of(args));
        all.add("--context=" + context);
        PrintWriter out = new PrintWriter(said, true);
        return HoldfastCommand.run(out, out, all.toArray(String[]::new));
    }

    private void succeeds(String... args) {
        assertThat(holdfast(args)).as("%s", said).isZero();
    }

    private static VaultView shelf(State state, @Nullable Long checked) {
        Moment written = Moment.at(Instant.now().minus(Duration.ofHours(150)));
        return new VaultView(
                "shelf",
                "/mnt/usb",
                "P35D",
                List.of(),
                true,
                state,
                false,
                0,
                null,
                0,
                state == State.FAILING ? "a pack is missing" : null,
                List.of(new VaultView.Disk(
                        new UUID(1, 1), true, 1, 1, written, checked == null ? null : Moment.of(checked))),
                null);
    }

    @Test
    void theKeyGoesToTheLeaderAloneAndOutlivesSetAndApply() throws IOException {
        Path key = Files.writeString(temp.resolve("key"), KEY);
        Path ca = Files.writeString(temp.resolve("ca"), PEM + "\n");
        succeeds("vault", "add", "far", "s3://acme-vault", "--credentials=" + key, "--ca=" + ca, "--region=eu-1");
        succeeds("vault", "set", "far", "--keep", "P90D");
        assertThat(PREPARED).singleElement().matches(request -> KEY.equals(request.credentials()));
        assertThat(NODE.resources.getFirst().domain()).isEmpty();
        assertThat(VaultResource.of(NODE.resources.getFirst().toResource()).access())
                .isEqualTo(new VaultResource.Access("", "eu-1", PEM, "c2VhbGVk"));
        assertThat(said + " " + PREPARED).doesNotContain("hunter2");

        said.getBuffer().setLength(0);
        succeeds("export");
        assertThat(said.toString()).contains("vaults:").doesNotContain("c2VhbGVk");
        Path file = Files.writeString(temp.resolve("cluster.yaml"), said.toString());
        succeeds("apply", "-f", file.toString(), "--dry-run", "--exit-code");

        succeeds("vault", "set", "far", "--location", "/mnt/far", "--region=", "--ca=");
        assertThat(PREPARED).hasSize(2);
        assertThat(NODE.resources.getFirst().info()).containsOnlyKeys("location", "keep");
    }

    @Test
    void aKeyInPlaceOfItsFileIsNotRepeated() {
        assertThat(holdfast("vault", "add", "far", "s3://acme-vault", "--credentials=hunter2"))
                .isEqualTo(ExitCode.USAGE);
        assertThat(holdfast("vault", "add", "far", "s3://acme-vault", "--ca=absent.pem"))
                .isEqualTo(ExitCode.USAGE);
        assertThat(said.toString()).contains("--ca cannot be read").doesNotContain("hunter2");
    }

    @Test
    void theConsoleKeepsNoKey() throws IOException {
        FilledCommandForm form =
                FilledCommandForm.of("vault add", Map.of("0", "far", "1", "s3://acme-vault", "credentials", KEY));
        try (InServerCommandRunner runner = new InServerCommandRunner(form, context, "")) {
            PrintWriter out = new PrintWriter(said, true);
            assertThat(runner.run(out, out, false)).as("%s", said).isZero();
        }
        assertThat(PREPARED).singleElement().matches(request -> KEY.equals(request.credentials()));
        assertThat(form.shellCommand() + form.values() + said).doesNotContain("hunter2");
    }

    @Test
    void onlyANewCheckSaysIntact() {
        Map.of(
                        shelf(State.BUSY, 2L), ExitCode.DONE,
                        shelf(State.CURRENT, 2L), ExitCode.DONE,
                        shelf(State.FAILING, 1L), ExitCode.FAILED,
                        shelf(State.AWAY, 1L), ExitCode.FAILED,
                        shelf(State.UNKNOWN, null), ExitCode.UNKNOWN)
                .forEach((end, exit) -> {
                    VIEWS.clear();
                    VIEWS.addAll(List.of(shelf(State.CURRENT, 1L), shelf(State.BUSY, 1L), end));
                    assertThat(holdfast("vault", "check", "shelf"))
                            .as("%s", said)
                            .isEqualTo(exit);
                });

        VIEWS.clear();
        VIEWS.addAll(List.of(shelf(State.CURRENT, 1L), shelf(State.BUSY, 1L), shelf(State.FAILING, null)));
        assertThat(holdfast("vault", "check", "shelf", "--json")).isEqualTo(ExitCode.FAILED);
        assertThat(said.toString()).containsPattern("\"verdict\" ?: \"FAILED\"");
    }

    @Test
    void statusNamesTheCopies() {
        Moment oldest = Moment.at(Instant.now().minusSeconds(250));
        NODE.vaults = List.of(
                shelf(State.AWAY, null),
                new VaultView(
                        "offsite",
                        "s3://acme",
                        "P35D",
                        List.of(),
                        false,
                        State.BUSY,
                        true,
                        2,
                        oldest,
                        0,
                        null,
                        List.of(),
                        null));
        succeeds("status");
        assertThat(said.toString())
                .contains(
                        "Copies: local, dr (no answer), offsite (4 min behind); shelf last written 6 days ago (cannot lock)\n");
    }

    @Test
    void waitEndsWhenTheDiskCanBePulled() {
        VIEWS.add(shelf(State.AWAY, null));
        assertThat(holdfast("vault", "wait", "shelf", "--timeout=1s")).isEqualTo(ExitCode.UNKNOWN);
        succeeds("vault", "list");
        assertThat(said.toString()).containsPattern("cannot lock +last written 6 days ago");
        VIEWS.addAll(List.of(shelf(State.BUSY, null), shelf(State.CURRENT, null)));
        succeeds("vault", "wait", "shelf");
        assertThat(said.toString()).contains("it can be pulled");
    }
}
