package io.holdfast.chaos.drill;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DrillWorkspaceTest {
    @TempDir Path folder;

    @Test
    void aWorkspaceCopiesHidesAndGoes() throws Exception {
        Path source = Files.createDirectories(folder.resolve("source"));
        Files.writeString(source.resolve("file"), "text");
        DrillWorkspace.Size size = DrillWorkspace.measure(source);
        assertThat(size.files()).isEqualTo(1);
        assertThat(size.bytes()).isEqualTo(4);
        DrillWorkspace workspace = DrillWorkspace.create(source, size, false);
        try {
            Path copy = workspace.resolve("systems/crit/data");
            assertThat(workspace.copy(source, copy)).isEmpty();
            assertThat(copy.resolve("file")).hasContent("text");
            assertThat(FirstByteProbe.below(copy)).isTrue();
            workspace.hide(copy, "crit");
            assertThat(copy).doesNotExist();
            assertThat(FirstByteProbe.below(copy)).isFalse();
        } finally {
            workspace.delete();
        }
        assertThat(workspace.root()).doesNotExist();
        assertThat(source.resolve("file")).exists();
    }

    @Test
    void tooLittleSpaceIsSaidBeforehand() {
        DrillWorkspace.Size huge = new DrillWorkspace.Size(1, 1L << 55, List.of());
        assertThatThrownBy(() -> DrillWorkspace.create(folder, huge, false))
                .isInstanceOf(DrillFailed.class)
                .hasMessageContaining("needs about")
                .hasMessageContaining("TMPDIR");
    }

    @Test
    void fiveTreesAtATimeAndNineWhenAllIsKept() {
        DrillWorkspace.Size none = new DrillWorkspace.Size(0, 0, List.of());
        DrillWorkspace.Size some = new DrillWorkspace.Size(1000, 10_000_000, List.of());
        long own = DrillWorkspace.needed(none, false);
        assertThat(DrillWorkspace.needed(none, true)).isEqualTo(own);
        assertThat(DrillWorkspace.needed(some, false) - own).isEqualTo(5 * 14_096_000);
        assertThat(DrillWorkspace.needed(some, true) - own).isEqualTo(9 * 14_096_000);
    }

    @Test
    void whatHasServedIsDiscarded() throws Exception {
        DrillWorkspace workspace = workspace(false);
        try {
            Path copy = Files.createDirectories(workspace.resolve("systems/crit/data"));
            Files.writeString(copy.resolve("file"), "text");
            workspace.hide(copy, "local-crit");
            workspace.discard(workspace.hidden("local-crit"));
            assertThat(workspace.hidden("local-crit")).doesNotExist();
            assertThat(workspace.root()).exists();
        } finally {
            workspace.delete();
        }
    }

    @Test
    void nothingIsDiscardedWhenAllIsKept() throws Exception {
        DrillWorkspace workspace = workspace(true);
        try {
            Path copy = Files.createDirectories(workspace.resolve("as-of-first-full"));
            workspace.discard(copy);
            assertThat(copy).exists();
        } finally {
            workspace.delete();
        }
    }

    @Test
    void onlyItsOwnFoldersAreDiscarded() throws Exception {
        DrillWorkspace workspace = workspace(false);
        try {
            assertThatThrownBy(() -> workspace.discard(folder))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> workspace.discard(workspace.root()))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThat(folder).exists();
            assertThat(workspace.root()).exists();
        } finally {
            workspace.delete();
        }
    }

    private DrillWorkspace workspace(boolean keep) throws Exception {
        Path source = Files.createDirectories(folder.resolve("source"));
        return DrillWorkspace.create(source, DrillWorkspace.measure(source), keep);
    }
}
