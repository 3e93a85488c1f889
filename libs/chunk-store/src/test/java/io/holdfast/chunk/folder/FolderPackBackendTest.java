package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FolderPackBackendTest extends PackBackendContractTest {
    @TempDir
    Path folder;

    @Override
    PackBackend open() throws IOException {
        FolderPackBackend made = new FolderPackBackend(folder, DiskIo.REAL);
        made.create();
        return made;
    }

    @Test
    void otherFilesAreNoPacks() throws IOException {
        write(1, "abc");
        for (String name : List.of("notes.pack", "0000000000.pack", "0000000002.pack.tmp")) {
            Files.createFile(folder.resolve("packs").resolve(name));
        }
        assertThat(home.packs()).containsExactly(1);
        assertThat(Path.of(home.packName(1))).hasContent("abc");
    }
}
