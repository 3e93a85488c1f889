package io.holdfast.drill;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DrillWorkspaceTest {
    @TempDir
    Path folder;

    @Test
    void aCheckoutIsCopiedWithoutHistoryAndBuildOutput() throws Exception {
        List<String> sources =
                List.of("pom.xml", "-n", "libs/a b/pom.xml", "libs/a b/src/target/A.java", "docs/target/page");
        List<String> others = List.of(".git/HEAD", "target/log", "libs/a b/target/a.jar");
        for (String name : Stream.concat(sources.stream(), others.stream()).toList()) {
            Files.createDirectories(folder.resolve(name).getParent());
            Files.writeString(folder.resolve(name), name);
        }
        DrillSource source = DrillSource.ofCheckout(folder);
        DrillWorkspace.Size size = DrillWorkspace.measure(source);
        assertThat(size.files()).isEqualTo(sources.size());
        assertThat(DrillWorkspace.measure(DrillSource.ofFolder(folder)).files()).isEqualTo(8);

        DrillWorkspace workspace = DrillWorkspace.create(folder, size, false);
        try {
            Path copy = workspace.resolve("copy");
            assertThat(workspace.copy(source, copy)).isEmpty();
            sources.forEach(name -> assertThat(copy.resolve(name)).hasContent(name));
            others.forEach(name -> assertThat(copy.resolve(name).getParent()).doesNotExist());
        } finally {
            workspace.delete();
        }
    }

    @Test
    void whatABackupOfFilesLeavesOutIsNoPartOfADrill() throws Exception {
        for (String name :
                List.of("a/store/STORE", "a/store/packs/1.pack", "pg/postmaster.pid", "shop/STORE", "a/kept")) {
            Files.createDirectories(folder.resolve(name).getParent());
            Files.writeString(folder.resolve(name), name);
        }
        assertThat(DrillSource.ofFolder(folder).includedPaths())
                .containsExactlyInAnyOrder(folder.resolve("shop"), folder.resolve("a/kept"));
        assertThat(DrillSource.ofCheckout(folder).includedPaths())
                .containsExactlyInAnyOrder(folder.resolve("shop"), folder.resolve("a/kept"));
    }

    @Test
    void aWorkspaceCopiesHidesAndGoes() throws Exception {
        Path source = Files.createDirectories(folder.resolve("source"));
        Files.writeString(source.resolve("file"), "text");
        DrillWorkspace.Size size = DrillWorkspace.measure(DrillSource.ofFolder(source));
        assertThat(size.files()).isEqualTo(1);
        assertThat(size.bytes()).isEqualTo(4);
        DrillWorkspace workspace = DrillWorkspace.create(source, size, false);
        try {
            Path copy = workspace.resolve("systems/crit/data");
            assertThat(workspace.copy(DrillSource.ofFolder(source), copy)).isEmpty();
            assertThat(copy.resolve("file")).hasContent("text");
            assertThat(FirstByteProbe.hasContent(copy)).isTrue();
            workspace.hide(copy, "crit");
            assertThat(copy).doesNotExist();
            assertThat(FirstByteProbe.hasContent(copy)).isFalse();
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
        long own = DrillWorkspace.requiredBytes(none, false);
        assertThat(DrillWorkspace.requiredBytes(none, true)).isEqualTo(own);
        assertThat(DrillWorkspace.requiredBytes(some, false) - own).isEqualTo(5 * 14_096_000);
        assertThat(DrillWorkspace.requiredBytes(some, true) - own).isEqualTo(9 * 14_096_000);
    }

    @Test
    void whatHasServedIsDiscarded() throws Exception {
        DrillWorkspace workspace = workspace(false);
        try {
            Path copy = Files.createDirectories(workspace.resolve("systems/crit/data"));
            Files.writeString(copy.resolve("file"), "text");
            workspace.hide(copy, "local-crit");
            workspace.discard(workspace.hiddenPath("local-crit"));
            assertThat(workspace.hiddenPath("local-crit")).doesNotExist();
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
            assertThatThrownBy(() -> workspace.discard(folder)).isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> workspace.discard(workspace.root())).isInstanceOf(IllegalArgumentException.class);
            assertThat(folder).exists();
            assertThat(workspace.root()).exists();
        } finally {
            workspace.delete();
        }
    }

    private DrillWorkspace workspace(boolean keep) throws Exception {
        Path source = Files.createDirectories(folder.resolve("source"));
        return DrillWorkspace.create(source, DrillWorkspace.measure(DrillSource.ofFolder(source)), keep);
    }
}
