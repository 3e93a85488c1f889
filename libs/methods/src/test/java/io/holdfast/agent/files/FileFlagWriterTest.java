package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import io.holdfast.standard.Overwrite;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A piece of 700 kB ended an agent: each of its files waited for its flags below twenty long names of its own. */
class FileFlagWriterTest {
    private static final int APPEND_ONLY = 0x20;
    private static final int FILES = 1000;

    private final JobMonitor monitor = new JobMonitor((_, _, _) -> {});
    private final FileFlagWriter flags = new FileFlagWriter(
            new SharedRestoreContext(
                    new RestoreJob.Spec(
                            UUID.randomUUID(),
                            UUID.randomUUID(),
                            ChunkId.of(new byte[32]),
                            new byte[0],
                            List.of(),
                            Overwrite.REFUSE,
                            1),
                    monitor),
            1 << 20);

    private static TreePath deep() {
        TreePath at = TreePath.ROOT;
        for (int i = 0; i < 20; i++) {
            at = at.child(new byte[255]);
        }
        return at;
    }

    private void flag(TreePath folder, int hardlink) throws Posix.Failure {
        FileAttributes attributes =
                new FileAttributes(0644, 0, 0, "", "", new Timestamp(0, 0), APPEND_ONLY, Collections.emptySortedMap());
        byte[] name = {'f'};
        flags.defer(
                folder.child(name),
                ManifestEntry.file(name, attributes, 0, hardlink, List.of()),
                Posix.stat(Posix.AT_FDCWD, new byte[] {'.'}));
    }

    @Test
    void filesWithHardLinksCountWithTheFoldersAboveThem() throws Exception {
        for (int i = 0; i < FILES; i++) {
            flag(deep(), 1);
        }
        assertThat(FILES - monitor.warnings()).as("waiting").isBetween(100, 200);
    }

    @Test
    void foldersThatTheyShareCountOnce() throws Exception {
        TreePath folder = deep();
        for (int i = 0; i < FILES; i++) {
            flag(folder, 1);
        }
        assertThat(monitor.warnings()).isZero();
    }

    @Test
    void otherFilesAskToBeSettledAndLoseNoFlag() throws Exception {
        for (int i = 0; i < FILES; i++) {
            flag(deep(), 0);
        }
        assertThat(flags.deferredKilobytes()).isGreaterThan(RestoreJob.FINALIZE_THRESHOLD_KB);
        assertThat(monitor.warnings()).isZero();
    }
}
