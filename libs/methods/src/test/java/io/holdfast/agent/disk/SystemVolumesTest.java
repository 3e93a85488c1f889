package io.holdfast.agent.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.BackupOrder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemVolumesTest {
    @TempDir
    Path folder;

    @Test
    void aVolumeIsASourceByAnyOfItsNamesOrIsExcluded() throws IOException {
        Path device = Files.createFile(folder.resolve("dm-1"));
        Path volume = Files.createSymbolicLink(folder.resolve("raw"), device);
        BackupOrder.Builder order =
                BackupOrder.newBuilder().addExclude("/dev/vg/scratch").addExclude("/dev/spare");
        order.addNamedBuilder().setSource("disk://" + device);
        SystemVolumes system = new SystemVolumes(folder, order.build());

        assertThat(system.isAccountedFor(volume)).isTrue();
        assertThat(system.isAccountedFor(Path.of("/dev/vg/scratch"))).isTrue();
        assertThat(system.isAccountedFor(Path.of("/dev/spare/any"))).isTrue();
        assertThat(system.isAccountedFor(Path.of("/dev/vg/oracle"))).isFalse();
    }
}
