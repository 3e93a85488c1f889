package io.holdfast.agent.push;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.holdfast.agent.files.VolumeMethod;
import io.holdfast.agent.packages.AdminStatement;
import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.packages.PackageFile;
import io.holdfast.agent.packages.PackageFileStore;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.agent.packages.VendorKeys;
import io.holdfast.agent.packages.VendorTrustStatement;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Method;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.PushReply;
import io.holdfast.agent.proto.v1.PushRequest;
import io.holdfast.agent.proto.v1.QueryReply;
import io.holdfast.agent.proto.v1.QueryRequest;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.agent.service.TestTree;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.standard.Release;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.tls.TestPki;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An agent that is pushed to over the real wire, by an honest node and by a stolen one; and what it then runs. */
@Tag("slow")
class PushTest {
    @TempDir
    Path dir;

    private final KeyPair acme = VendorKeys.generate();
    private AgentFixture fixture;
    private TlsMaterial admin;
    private Path source;
    private long millis;

    private record Packed(String name, MethodRollout.Item item, Path file) {}

    @BeforeEach
    void start() throws Exception {
        fixture = new AgentFixture(dir.resolve("machine"), new MemoryChunkStore(UUID.randomUUID()));
        admin = fixture.pki.member("operator", "ada");
        source = Files.createDirectory(dir.resolve("source"));
        Files.writeString(source.resolve("plan"), "of the first week");
    }

    @AfterEach
    void stop() throws Exception {
        fixture.close();
    }

    // ---------------------------------------------------------------- the protocol

    @Test
    void aPushedMethodBacksUpAndRestores() throws Exception {
        Files.write(source.resolve("large"), TestTree.random(1, 6 << 20));
        Files.writeString(source.resolve("left.tmp"), "out");
        Files.setPosixFilePermissions(source.resolve("plan"), PosixFilePermissions.fromString("rw-r-----"));
        assertThat(ask("tar").getPresent()).isFalse();

        install(pack(Path.of("examples/tar"), acme));
        assertThat(ask("tar").getVersion()).isEqualTo("1.0");

        JobOrder order = backup("tar,exclude:*.tmp", source);
        Outcome made = completed(order);
        assertThat(made.getMethods()).isEqualTo("tar 1.0");
        Path target = dir.resolve("target");
        completed(restore(order, made, "tar", target));
        assertThat(target.resolve("large")).hasSameBinaryContentAs(source.resolve("large"));
        assertThat(target.resolve("left.tmp")).doesNotExist();
        assertThat(Files.getPosixFilePermissions(target.resolve("plan"))).hasSize(3);
        assertThat(failure(restore(order, made, "tar", target))).contains("is not empty");
        JobOrder.Builder atStandIn = restore(order, made, "tar", dir.resolve("other")).toBuilder();
        atStandIn.getRestoreBuilder().setElsewhere(true);
        assertThat(failure(atStandIn.build())).contains("can change more than its target", "?trusted");
        assertThat(dir.resolve("other")).doesNotExist();
        JobOrder.Builder granted = restore(order, made, "tar", dir.resolve("other")).toBuilder();
        granted.getRestoreBuilder()
                .setGrant(fixture.grant(made.getPieceHeader()))
                .setTrusted(true);
        completed(granted.build());
        assertThat(dir.resolve("other/plan")).exists();

        fixture.service.close();
        fixture.agentHost.close();
        fixture.startAgent();
        assertThat(completed(backup("tar,exclude:*.tmp", source)).getMethods()).isEqualTo("tar 1.0");
    }

    @Test
    void aStolenNodePushesNothingNew() throws Exception {
        Packed tar = script("1.0", "", "true");
        assertRefused(tar, "no administrator has added it");

        for (TlsMaterial thief : List.of(
                fixture.nodeTls,
                fixture.agentTls,
                fixture.pki.operator("backup-operator,restore-operator"),
                new TestPki().member("operator", "ada"))) {
            assertThat(tell(
                                    SignedAdminStatement.sign(trust(acme), thief),
                                    SignedAdminStatement.sign(forAll(tar), thief))
                            .getRefusedList())
                    .hasSize(2);
        }
        SignedAdminStatement honest =
                SignedAdminStatement.sign(MethodRollout.none("x").withTimestamp(Instant.EPOCH), admin);
        assertThat(tell(SignedAdminStatement.of(honest.wire().toBuilder()
                                .setBody(ByteString.copyFromUtf8(
                                        forAll(tar).json().print()))
                                .build()))
                        .getRefused(0))
                .contains("its signature is not that of");
        assertThat(tell(SignedAdminStatement.sign(
                                forAll(tar).withTimestamp(Instant.now().plusSeconds(3600)), admin))
                        .getRefused(0))
                .contains("compare the clocks");

        say(forAll(tar));
        assertRefused(tar, "vendor acme is not trusted");
        say(trust(acme));
        Packed other = script("1.0", "", "echo other");
        assertRefused(other, "no administrator has added this package");
        Files.write(other.file(), new byte[(int) tar.item().bytes()]);
        assertRefused(new Packed("x", tar.item(), other.file()), "are not package");

        fixture.agentTls.setRevocations(who -> Optional.of(Instant.MAX).filter(_ -> who.equals("operator/ada")));
        assertRefused(tar, "revoked");
        assertThat(ask("x").getPresent()).isFalse();
    }

    @Test
    void whatNoTrustedKeyHasSignedOrRunsElsewhereIsRefusedWhoeverHasAddedIt() throws Exception {
        say(trust(acme));
        Packed forged = pack(Path.of("examples/tar"), VendorKeys.generate());
        say(forAll(forged));
        assertRefused(forged, "no trusted key of vendor acme");

        Path unsigned = dir.resolve("unsigned.zip");
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(unsigned))) {
            zip.putNextEntry(new ZipEntry("method.json"));
        }
        Packed bare = as(forged, unsigned);
        say(forAll(bare));
        assertRefused(bare, "it is not signed");

        Path folder = folder("1.0", "\"program\": [\"run\"]");
        Path manifest = folder.resolve("method.json");
        Files.writeString(manifest, Files.readString(manifest).replace(PackageManifest.platform(), "aix-ppc"));
        Files.writeString(folder.resolve("run"), "");
        Packed foreign = pack(folder, acme);
        say(forAll(foreign));
        assertRefused(foreign, "it is for [aix-ppc]");
    }

    @Test
    void onlyAnAdministratorTakesAnAgentBack() throws Exception {
        Packed one = script("1.0", "", "echo 1");
        Packed two = script("2.0", "", "echo 2");
        MethodRollout first = forAll(one).withPackage(two.item());
        SignedAdminStatement old = say(first);
        say(trust(acme));
        assertRefused(two, "not meant for this client");
        push(one);
        MethodRollout second = first.withStagedVersion(two.item().version(), 5, List.of(fixture.client.toString()));
        say(second);
        push(two);

        assertThat(tell(old).getRefused(0)).contains("knows a later statement");
        assertRefused(one, "has 2.0, and no administrator has rolled that back");
        say(second.rolledBack(second.previousVersion()));
        push(one);
        assertThat(ask("x").getVersion()).isEqualTo("1.0");
        assertRefused(two, "not meant for this client");

        say(new VendorTrustStatement("acme", ++millis, List.of()));
        assertThat(ask("x").getPresent()).isFalse();
        assertThatThrownBy(() -> fixture.run(backup("x", source))).hasMessageContaining("no method 'x'");
    }

    // ---------------------------------------------------------------- the sandbox

    @Test
    void aProgramTouchesWhatItsManifestSaysAndNothingElse() throws Exception {
        Path secret = Files.writeString(dir.resolve("secret"), "secret");
        Path open = Files.createDirectory(dir.resolve("open"));
        install(script(
                "1.0",
                ", \"touches\": {\"location\": true, \"write\": [\"%s\"]}, \"limits\": {\"memoryMiB\": 128, \"files\": 99}"
                        .formatted(open),
                """
                        may() { if "$@" >/dev/null 2>&1; then echo "may $what" >&2; fi; }
                        what=read-location may cat "$2/plan"
                        what=write-declared may touch %2$s/new
                        what=write-temp may touch "$TMPDIR/new"
                        what=write-location may touch "$2/new"
                        what=write-itself may touch ./new
                        what=read-other may cat %1$s
                        what=read-agent may ls ../..
                        what=read-agents-memory may cat /proc/%3$d/environ
                        what=chmod may chmod 777 %1$s
                        what=mknod may mknod "$TMPDIR/disk" b 8 0
                        what=raise-limit may ulimit -n 100
                        what=take-memory may dd if=/dev/zero of=/dev/null bs=200M count=1
                        what=connect may bash -c ': >/dev/tcp/127.0.0.1/%4$d'
                        """.formatted(secret, open, ProcessHandle.current().pid(), fixture.storageHost.port())));

        AgentFixture.Run run = fixture.run(backup("x", source));

        assertThat(run.log.stream().map(LogLine::getMessage).filter(line -> line.startsWith("may ")))
                .as(run.outcome.getMessage())
                .containsExactly("may read-location", "may write-declared", "may write-temp");
        assertThat(dir.resolve("machine/agent/methods/scratch")).isEmptyDirectory();
        assertThat(failure(backup("x", dir))).contains("the agent's own folder");
        assertThat(failure(backup("x", Files.createSymbolicLink(dir.resolve("link"), source))))
                .contains("leads through a symlink");
    }

    @Test
    void aStrangersStreamEndsAtTheReserveOfTheDisk() throws Exception {
        assumeTrue(TestTree.isRoot(), "needs root to mount");
        install(script(
                "1.0",
                ", \"touches\": {\"location\": true}",
                "[ $1 = backup ] && exec echo bomb; head -c 37M /dev/zero > $2/all; exec sleep 600"));
        JobOrder made = backup("x", source);
        Path disk = Files.createDirectory(dir.resolve("disk"));
        JobOrder.Builder order = restore(made, completed(made), "x", disk).toBuilder();
        order.getRestoreBuilder().setElsewhere(true);
        TestTree.sh(dir, "mount -t tmpfs -o size=40m none disk");
        try {
            assertThat(failure(order.build())).contains("a reserve is kept");
        } finally {
            TestTree.sh(dir, "umount --lazy disk");
        }
    }

    @Test
    void aProgramThatFailsOrHangsMakesNoPiece() throws Exception {
        install(script("1.0", "", "echo half; echo 'disk on fire' >&2; exit 3"));
        assertThat(failure(backup("x", source))).contains("exit code 3", "disk on fire");

        install(script("2.0", ", \"limits\": {\"time\": \"1s\"}", "while echo more; do sleep 0.1; done"));
        assertThat(failure(backup("x", source))).contains("its package allows it 1s");
    }

    // ---------------------------------------------------------------- Java

    @Test
    void aJavaProgramRunsOnTheAgentsRuntime() throws Exception {
        Path folder =
                folder("1.0", "\"program\": [\"java\", \"-cp\", \"x.jar\", \"%s\"]".formatted(Greeter.class.getName()));
        jar(folder.resolve("x.jar"), Greeter.class, "PushTest$Greeter");
        install(pack(folder, acme));

        assertThat(completed(backup("x", Path.of("world"))).getSourceBytes()).isEqualTo("backup world".length());
    }

    /** A vendor's program. */
    static final class Greeter {
        static void main(String[] args) {
            System.out.print(String.join(" ", args));
        }
    }

    @Test
    void aClassBacksUpAndRestoresInTheSandboxAndNeverGetsTheAgentsKeys() throws Exception {
        Path folder = folder("1.0", """
                        "class": "%s", "touches": {"location": true}, "limits": {"memoryMiB": 256},
                        "parameters": {"backup": ["file:", "port:"]}
                        """.formatted(Nosy.class.getName()));
        jar(folder.resolve("x.jar"), Nosy.class, "PushTest$Nosy");
        install(pack(folder, acme));
        Path key = Files.writeString(dir.resolve("machine/agent/a-key"), "secret");
        String agent = "/proc/" + ProcessHandle.current().pid();
        JobOrder order = backup(
                "x,port:%d,file:%s,file:%s,file:%s,file:%s"
                        .formatted(
                                fixture.storageHost.port(),
                                source.resolve("plan"),
                                key,
                                agent + "/root" + key,
                                agent + "/mem"),
                source);

        AgentFixture.Run run = fixture.run(order);

        assertThat(run.log.stream().map(LogLine::getMessage).filter(l -> l.startsWith("may ")))
                .as(run.outcome.getMessage())
                .containsExactly("may file:" + source.resolve("plan"));
        Path target = dir.resolve("target");
        completed(restore(order, run.outcome, "x", target));
        assertThat(target.resolve("plan")).hasContent("of the first week");
        assertThat(failure(backup("x", target.resolve("plan")))).contains("Not a directory");
    }

    /** A vendor's class, which tries what it should not. */
    public static final class Nosy implements Streaming {
        public Nosy() {}

        private static void tries(String what, Callable<?> deed) {
            try {
                deed.call();
                System.out.println("may " + what);
            } catch (Exception | OutOfMemoryError e) {
                System.out.println("cannot " + what);
            }
        }

        @Override
        public void backup(String location, List<String> parameters, OutputStream stream) throws IOException {
            for (String one : parameters) {
                String value = one.substring("file:".length());
                tries(
                        one,
                        () -> one.startsWith("file:")
                                ? Files.newInputStream(Path.of(value))
                                : new Socket("127.0.0.1", Integer.parseInt(value)));
            }
            tries("write", () -> Files.createFile(Path.of(location, "new")));
            tries("take memory", () -> new byte[300 << 20]);
            tries("see the agent", () -> Class.forName("io.holdfast.agent.packages.VendorTrustStatement"));
            Files.copy(Path.of(location, "plan"), stream);
        }

        @Override
        public void restore(String location, List<String> parameters, boolean overwrite, InputStream stream)
                throws IOException {
            Files.copy(stream, Path.of(location, "plan"));
        }
    }

    @Test
    void noOtherPackageThanFilesGetsIntoTheAgent() {
        assertThatThrownBy(() -> pack(folder("1.0", "\"class\": \"a.B\", \"agent\": \"0.2\""), acme))
                .hasMessageContaining("agent");
    }

    private Path filesFolder(String agent) throws IOException {
        String code = "\"class\": \"%s\", \"agent\": \"%s\"".formatted(VolumeMethod.class.getName(), agent);
        Path folder = folder("9.0", code);
        Path manifest = folder.resolve("method.json");
        Files.writeString(manifest, Files.readString(manifest).replace("\"x\"", "\"files\""));
        return folder;
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.3", "99.0"})
    void theBuiltInFilesMethodServesInsteadOfOneForAnotherAgent(String agent) throws Exception {
        Path folder = filesFolder(agent);
        jar(folder.resolve("files.jar"), VolumeMethod.class, "");
        Packed packed = pack(folder, acme);
        say(trust(acme));
        say(forAll(packed));
        assertRefused(packed, "it is made for agent " + agent);
        assertThat(ask("files").getVersion()).isEqualTo("test");
        completed(fixture.backupOrder(source, "full").build());
    }

    @Test
    void filesIsAPackageInALoaderOfItsOwn() throws Exception {
        Path folder = filesFolder(Release.CURRENT.toString());
        Packed empty = pack(folder, acme);
        say(trust(acme));
        say(forAll(empty));
        assertRefused(empty, "is in none of its jars");

        jar(folder.resolve("files.jar"), VolumeMethod.class, "");
        install(pack(folder, acme));
        assertThat(ask("files").getVersion()).isEqualTo("9.0");
        JobOrder order = fixture.backupOrder(source, "full").build();
        Path target = dir.resolve("target");
        Outcome made = completed(order);
        completed(fixture.restoreOrder(order, made, target).build());
        assertThat(target.resolve("plan")).hasContent("of the first week");
        JobOrder.Builder granted = fixture.restoreOrder(order, made, dir.resolve("granted"));
        granted.getRestoreBuilder().setGrant(fixture.grant(made.getPieceHeader()));
        completed(granted.build());
        assertThat(dir.resolve("granted/plan")).hasContent("of the first week");

        say(MethodRollout.none("files"));
        assertThat(ask("files").getVersion()).as("the one that is built in").isEqualTo("test");
    }

    /** The classes of a class's package whose names begin so. */
    private static void jar(Path jar, Class<?> one, String beginning) throws Exception {
        Path place =
                Path.of(one.getProtectionDomain().getCodeSource().getLocation().toURI());
        try (FileSystem archive = Files.isDirectory(place) ? null : FileSystems.newFileSystem(place)) {
            jar(jar, archive == null ? place : archive.getPath("/"), one, beginning);
        }
    }

    private static void jar(Path jar, Path classes, Class<?> one, String beginning) throws IOException {
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar));
                Stream<Path> files =
                        Files.list(classes.resolve(one.getPackageName().replace('.', '/')))) {
            for (Path file : files.filter(f -> f.getFileName().toString().startsWith(beginning))
                    .toList()) {
                zip.putNextEntry(new ZipEntry(classes.relativize(file).toString()));
                Files.copy(file, zip);
            }
        }
    }

    // ---------------------------------------------------------------- vendor, administrator, node

    private Path folder(String version, String code) throws IOException {
        Path folder = Files.createTempDirectory(dir, "method");
        Files.writeString(
                folder.resolve("method.json"),
                "{\"name\": \"x\", \"version\": \"%s\", \"vendor\": \"acme\", \"platforms\": [\"%s\"], %s}"
                        .formatted(version, PackageManifest.platform(), code));
        return folder;
    }

    private Packed script(String version, String more, String lines) throws IOException {
        Path folder = folder(version, "\"program\": [\"run\"]" + more);
        Files.writeString(folder.resolve("run"), "#!/bin/sh\n" + lines + "\n");
        return pack(folder, acme);
    }

    private Packed pack(Path folder, KeyPair key) throws IOException {
        Path file = Files.createTempFile(dir, "package", ".zip");
        try (OutputStream out = Files.newOutputStream(file)) {
            PackageFile.pack(folder, key.getPrivate(), out);
        }
        PackageManifest m = PackageManifest.parse(Files.readString(folder.resolve("method.json")));
        return as(
                new Packed(m.name(), new MethodRollout.Item(m.version(), m.vendor(), m.platforms(), "", 0), file),
                file);
    }

    private static Packed as(Packed like, Path file) throws IOException {
        MethodRollout.Item item = like.item();
        return new Packed(
                like.name(),
                new MethodRollout.Item(
                        item.version(), item.vendor(), item.platforms(), JoinToken.digest(file), Files.size(file)),
                file);
    }

    private VendorTrustStatement trust(KeyPair key) {
        return new VendorTrustStatement("acme", ++millis, List.of(key.getPublic()));
    }

    private static MethodRollout forAll(Packed packed) {
        return MethodRollout.none(packed.name())
                .withPackage(packed.item())
                .withStagedVersion(packed.item().version(), 100, List.of());
    }

    private SignedAdminStatement say(AdminStatement statement) {
        SignedAdminStatement signed = SignedAdminStatement.sign(
                statement instanceof MethodRollout r ? r.withTimestamp(Instant.ofEpochMilli(++millis)) : statement,
                admin);
        assertThat(tell(signed).getRefusedList()).isEmpty();
        return signed;
    }

    private QueryReply tell(SignedAdminStatement... all) {
        return fixture.agent()
                .query(QueryRequest.newBuilder()
                        .setContext(fixture.context())
                        .addAllStatements(
                                Stream.of(all).map(SignedAdminStatement::wire).toList())
                        .build());
    }

    private QueryReply ask(String method) {
        return fixture.agent()
                .query(QueryRequest.newBuilder()
                        .setContext(fixture.context())
                        .setMethod(method)
                        .build());
    }

    private void push(Packed packed) throws IOException {
        PushReply reply = PushReply.getDefaultInstance();
        while (!reply.getAcknowledged()) {
            reply = fixture.agent()
                    .push(PushRequest.newBuilder()
                            .setContext(fixture.context())
                            .setMethod(Method.newBuilder().setName(packed.name()))
                            .setSha256(packed.item().sha256())
                            .setOffset(reply.getReceived())
                            .setArchive(
                                    ByteString.copyFrom(PackageFileStore.readPart(packed.file(), reply.getReceived())))
                            .build());
        }
    }

    private void install(Packed packed) throws IOException {
        say(trust(acme));
        say(forAll(packed));
        push(packed);
    }

    private void assertRefused(Packed packed, String why) {
        assertThatThrownBy(() -> push(packed)).hasMessageContaining(why);
    }

    private JobOrder backup(String how, Path location) {
        return fixture.backupOrder(location, "full")
                .setInput(fixture.agentId("READ:" + how, location.toString()))
                .build();
    }

    private JobOrder restore(JobOrder backup, Outcome made, String how, Path location) {
        return fixture.restoreOrder(backup, made, location)
                .setOutput(fixture.agentId("WRITE:" + how, location.toString()))
                .build();
    }

    private Outcome completed(JobOrder order) {
        Outcome outcome = fixture.run(order).outcome;
        assertThat(outcome.getState()).as(outcome.getMessage()).isEqualTo(Outcome.State.COMPLETED);
        return outcome;
    }

    private String failure(JobOrder order) {
        Outcome outcome = fixture.run(order).outcome;
        assertThat(outcome.getState()).isEqualTo(Outcome.State.FAILED);
        return outcome.getMessage();
    }
}
