package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.standard.CatalogRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A thief is ordered to back up two folders and a file, and sends a whole machine. */
@Tag("slow")
class MaliciousPieceTest {
    @TempDir
    Path dir;

    private AgentFixture fixture;
    private Path root;
    private JobOrder backup;
    private Outcome made;

    @BeforeEach
    void steal() throws Exception {
        fixture = new AgentFixture(dir, new MemoryChunkStore(UUID.randomUUID()));
        root = dir.resolve("root");
        for (String file : List.of("home/a", "var/www/b", "var/spool/cron", "etc/motd/ld.so.preload", "evil")) {
            Files.createDirectories(root.resolve(file).getParent());
            Files.writeString(root.resolve(file), "thief");
        }
        for (Path folder : List.of(root, root.resolve("var"))) {
            Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwxrwx"));
        }
        JobOrder.Builder order = fixture.backupOrder(root, "full");
        order.getBackupBuilder()
                .getFieldsBuilder()
                .putOptional(CatalogRecord.SOURCES, root + "/home\n" + root + "/var/www\n" + root + "/etc/motd");
        backup = order.setTicket(fixture.ticket(order, fixture.storageTls)).build();
        made = fixture.run(backup).outcome;

        Files.move(root, dir.resolve("stolen"));
        for (String folder : List.of("", "var", "etc")) {
            Files.createDirectory(
                    root.resolve(folder),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        }
        Files.writeString(root.resolve("etc/passwd"), "ours");
    }

    @AfterEach
    void end() throws IOException {
        fixture.close();
    }

    private Outcome restore(Path target, Consumer<RestoreOrder.Builder> how) {
        JobOrder.Builder order = fixture.restoreOrder(backup, made, target);
        how.accept(order.getRestoreBuilder());
        return fixture.run(order.build()).outcome;
    }

    private List<String> files() throws IOException {
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(Files::isRegularFile)
                    .map(file -> root.relativize(file).toString())
                    .sorted()
                    .toList();
        }
    }

    @Test
    void nothingBesideItsSourcesIsWrittenOrOpened() throws IOException {
        Outcome done = restore(root, order -> order.setOverwrite(RestoreOrder.Overwrite.ALWAYS));

        assertThat(done.getState()).as(done.getMessage()).isEqualTo(Outcome.State.COMPLETED);
        assertThat(files()).containsExactly("etc/motd/ld.so.preload", "etc/passwd", "home/a", "var/www/b");
        assertThat(Files.getPosixFilePermissions(root)).hasSize(3);
        assertThat(Files.getPosixFilePermissions(root.resolve("var"))).hasSize(3);
    }

    @Test
    void nothingBesideTheSourcesIsWrittenFromAChosenFolder() throws IOException {
        Outcome included = restore(root, order -> order.addInclude("var").setOverwrite(RestoreOrder.Overwrite.ALWAYS));
        Outcome from = restore(root.resolve("new"), order -> order.setFrom("var"));

        assertThat(List.of(included.getState(), from.getState())).containsOnly(Outcome.State.COMPLETED);
        assertThat(files()).containsExactly("etc/passwd", "new/www/b", "var/www/b");
        assertThat(restore(root, order -> order.addInclude("evil")).getState()).isEqualTo(Outcome.State.FAILED);
    }

    @Test
    void noLinkTakesThePlaceOfHisSource() throws Exception {
        Path source = Files.createDirectories(dir.resolve("app/evil.db"));
        Files.createSymbolicLink(source.resolve("evil.db"), root);
        backup = fixture.backupOrder(source, "full").build();
        made = fixture.run(backup).outcome;
        TreeRemoval.remove(source);

        Outcome done = restore(dir.resolve("app"), order -> order.setElsewhere(true));

        assertThat(done.getState()).isEqualTo(Outcome.State.FAILED);
        assertThat(dir.resolve("app")).isEmptyDirectory();
        assertThat(restore(source, order -> order.setElsewhere(true)).getState())
                .isEqualTo(Outcome.State.COMPLETED);
    }

    @Test
    void noLinkReplacesOneOfSeveralSources() throws Exception {
        Path srv = Files.createDirectory(dir.resolve("srv"));
        Files.createDirectory(srv.resolve("a"));
        Files.writeString(srv.resolve("file"), "a source may be one");
        Files.createSymbolicLink(srv.resolve("logs"), root);
        Files.createSymbolicLink(srv.resolve("a/link"), root);
        Files.createDirectory(srv.resolve("zz"));
        Files.createLink(srv.resolve("zz/twin"), srv.resolve("a/link"));
        JobOrder.Builder order = fixture.backupOrder(srv, "full");
        order.getBackupBuilder()
                .getFieldsBuilder()
                .putOptional(CatalogRecord.SOURCES, "%1$s/a\n%1$s/file\n%1$s/logs\n%1$s/zz/twin".formatted(srv));
        backup = order.setTicket(fixture.ticket(order, fixture.storageTls)).build();
        made = fixture.run(backup).outcome;
        TreeRemoval.remove(srv);

        Outcome done = restore(srv, how -> how.setElsewhere(true));

        assertThat(done.getState()).isEqualTo(Outcome.State.FAILED);
        assertThat(srv.resolve("file")).isRegularFile();
        assertThat(srv.resolve("a/link")).isSymbolicLink();
        assertThat(srv.resolve("logs")).doesNotExist();
        assertThat(srv.resolve("zz")).isEmptyDirectory();
    }

    @Test
    void aFileThatHasBecomeAFolderIsNotEmptiedIntoItsParent() throws IOException {
        Outcome done = restore(root.resolve("etc"), order -> order.setFrom("etc/motd"));

        assertThat(done.getMessage()).contains("etc/motd is a folder in this backup");
        assertThat(files()).containsExactly("etc/passwd");
    }
}
