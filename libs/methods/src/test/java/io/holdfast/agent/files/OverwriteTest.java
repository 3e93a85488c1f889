package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.Overwrite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a restore does with files that are there. */
class OverwriteTest {
    private static final Instant THEN = Instant.parse("2026-05-01T10:00:00Z");

    @TempDir
    Path dir;

    private TestJobs jobs;
    private Path target;
    private ChunkId piece;

    private static void write(Path file, String content, Instant time) throws Exception {
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
        Files.setLastModifiedTime(file, FileTime.from(time));
    }

    @BeforeEach
    void backUp() throws Exception {
        jobs = new TestJobs(Files.createDirectory(dir.resolve("cache")));
        target = dir.resolve("target");
        Path source = dir.resolve("source");
        for (String name : new String[] {"newer", "older", "same", "gone"}) {
            write(source.resolve("in/" + name), "backed up", THEN);
        }
        piece = jobs.backup(source, false, BackupJob.Hook.NONE).pieceHeader();
        write(target.resolve("in/newer"), "in target", THEN.plusSeconds(60));
        write(target.resolve("in/older"), "in target", THEN.minusSeconds(60));
        write(target.resolve("in/same"), "in target", THEN);
        write(target.resolve("other"), "in target", THEN);
    }

    /** @return the names of {@code in} whose content is the backup's */
    private String restored() throws Exception {
        StringBuilder names = new StringBuilder();
        for (String name : new String[] {"newer", "older", "same", "gone"}) {
            Path file = target.resolve("in/" + name);
            if (Files.exists(file) && Files.readString(file).equals("backed up")) {
                names.append(name).append(' ');
            }
        }
        assertThat(target.resolve("other")).hasContent("in target");
        return names.toString().trim();
    }

    private String restore(Overwrite how) throws Exception {
        RestorePreview.Result preview = jobs.preview(piece, target, how);
        int told = jobs.log.size();
        assertThat(restored()).as("a preview writes nothing").isEmpty();
        RestoreJob.Result result = jobs.restore(piece, target, how);
        assertThat(result.files()).isEqualTo(preview.created() + preview.replaced());
        assertThat(result.kept()).isEqualTo(preview.kept()).isEqualTo(4 - result.files());
        assertThat(told).as("each that would be replaced is named").isEqualTo(preview.replaced());
        return restored();
    }

    @Test
    void withoutAWordAFolderWithContentIsRefused() {
        assertThatThrownBy(() -> jobs.restore(piece, target, Overwrite.REFUSE))
                .hasMessageContaining("is not empty")
                .hasMessageContaining("never, older, changed, always");
        assertThatThrownBy(() -> jobs.preview(piece, target, Overwrite.REFUSE)).hasMessageContaining("is not empty");
    }

    @Test
    void neverKeepsWhatIsThere() throws Exception {
        Files.setPosixFilePermissions(target.resolve("in"), PosixFilePermissions.fromString("rwx------"));
        assertThat(restore(Overwrite.NEVER)).isEqualTo("gone");
        assertThat(Files.getPosixFilePermissions(target.resolve("in")))
                .as("also a folder's rights")
                .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    void olderOnesAreReplaced() throws Exception {
        assertThat(restore(Overwrite.OLDER)).isEqualTo("older gone");
    }

    @Test
    void changedOnesAreReplaced() throws Exception {
        assertThat(restore(Overwrite.CHANGED)).isEqualTo("newer older same gone");
    }

    @Test
    void alwaysReplacesAll() throws Exception {
        assertThat(restore(Overwrite.ALWAYS)).isEqualTo("newer older same gone");
    }

    @Test
    void aPreviewMakesNoTarget() throws Exception {
        Path none = dir.resolve("no/such");
        RestorePreview.Result preview = jobs.preview(piece, none, Overwrite.REFUSE);
        assertThat(preview.summary())
                .isEqualTo("Would restore 4 files of 36 bytes: 4 new, 0 in place of what is there;"
                        + " 0 stay as they are. Nothing was written");
        assertThat(dir.resolve("no")).doesNotExist();
    }

    /** Two names of one file, of which one stands there with other content, and stays. */
    @Test
    void noNameBecomesALinkToWhatOnlyStoodThere() throws Exception {
        Path source = dir.resolve("links");
        write(source.resolve("a"), "backed up", THEN);
        Files.createLink(source.resolve("b"), source.resolve("a"));
        Files.createLink(source.resolve("c"), source.resolve("a"));
        ChunkId linked = jobs.backup(source, false, BackupJob.Hook.NONE).pieceHeader();
        Path there = dir.resolve("there");
        write(there.resolve("a"), "its own", THEN.plusSeconds(1));
        jobs.restore(linked, there, Overwrite.NEVER);
        assertThat(there.resolve("a")).hasContent("its own");
        assertThat(there.resolve("b")).hasContent("backed up");
        assertThat(Files.isSameFile(there.resolve("b"), there.resolve("c"))).isTrue();

        Files.delete(there.resolve("c"));
        jobs.restore(linked, there, Overwrite.CHANGED);
        assertThat(Files.getAttribute(there.resolve("a"), "unix:nlink")).isEqualTo(3);
    }

    @Test
    void chosenPathsAreRefusedOnlyWhereTheirNamesAreTaken() throws Exception {
        assertThat(jobs.restore(piece, target, "in/gone", List.of("in/gone")).errors())
                .isZero();
        assertThat(target.resolve("gone")).hasContent("backed up");
        assertThatThrownBy(() -> jobs.restore(piece, target, "in", List.of()))
                .hasMessageContainingAll("has 'gone' already", "--overwrite");
        assertThat(target.resolve("same")).doesNotExist();
        assertThatThrownBy(() -> jobs.restore(piece, target, "", List.of("in/gone")))
                .hasMessageContaining("has 'in' already");
        Files.createSymbolicLink(target.resolve("same"), Path.of("nowhere"));
        assertThatThrownBy(() -> jobs.restore(piece, target, "in/same", List.of()))
                .hasMessageContaining("has 'same' already");
    }

    @Test
    void aPieceOfOneFileNeedsOnlyItsName() throws Exception {
        ChunkId one = jobs.backup(dir.resolve("source/in/gone"), false, BackupJob.Hook.NONE)
                .pieceHeader();
        assertThat(jobs.preview(one, target, Overwrite.REFUSE).created()).isEqualTo(1);
        assertThat(jobs.restore(one, target, Overwrite.REFUSE).files()).isEqualTo(1);
        assertThatThrownBy(() -> jobs.preview(one, target, Overwrite.REFUSE))
                .hasMessageContaining("has 'gone' already");
    }

    @Test
    void aChosenFolderGivesItsAttributesOnlyToANewTarget() throws Exception {
        for (Path shared : List.of(Files.createDirectory(dir.resolve("empty")), target)) {
            Files.setAttribute(shared, "unix:mode", 01777);
            assertThat(jobs.restore(piece, shared, "in", List.of("in")).errors())
                    .isZero();
            assertThat(Files.getAttribute(shared, "unix:mode")).isEqualTo(041777);
        }
        jobs.restore(piece, dir.resolve("new"), "in", List.of("in"));
        assertThat(Files.getLastModifiedTime(dir.resolve("new")))
                .isEqualTo(Files.getLastModifiedTime(dir.resolve("source/in")));
    }
}
