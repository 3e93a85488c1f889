package io.holdfast.agent.rescue;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class RescueImageTest {
    @Test
    void aFileSystemThatTheLayoutLeavesOutIsNotRecreated() {
        String layout = """
                #fs /dev/mapper/mpatha2 / xfs uuid=1
                fs /dev/sda1 /boot btrfs uuid=2
                btrfsmountedsubvol /dev/sda1 /home rw,relatime @home
                """;
        assertThat(RescueImage.notRecreated(
                        layout, List.of(Path.of("/"), Path.of("/boot"), Path.of("/home"), Path.of("/data"))))
                .containsExactly(Path.of("/"), Path.of("/data"));
    }
}
