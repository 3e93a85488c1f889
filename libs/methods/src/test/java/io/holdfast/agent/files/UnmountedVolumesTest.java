package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class UnmountedVolumesTest {
    @Test
    void neitherMountedVolumesNorPoolsNorSnapshotsAreAmongThem() {
        List<String> report = List.of(
                "/dev/vg/root,,253,0",
                "/dev/vg/raw,,253,1",
                ",,253,4",
                "/dev/vg/nightly,root,253,5",
                "/dev/vg/inactive,,-1,-1");

        assertThat(UnmountedVolumes.of(report, Set.of("253:0")))
                .containsExactly(Path.of("/dev/vg/raw"), Path.of("/dev/vg/inactive"));
    }
}
