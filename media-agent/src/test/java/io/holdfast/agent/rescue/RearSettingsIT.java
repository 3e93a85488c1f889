package io.holdfast.agent.rescue;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Resources;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What ReaR would see of its settings and the mounts, with a shell in its place. Needs root. */
class RearSettingsIT {
    @TempDir
    Path dir;

    private String run(ExternalProgram prefix, String script) throws IOException {
        return prefix.and("bash", "-ec", script).inFolder(dir).runForText(new JobMonitor((_, _, _) -> {}), "");
    }

    private String sh(String script) throws IOException {
        return run(ExternalProgram.of("env"), script);
    }

    private ExternalProgram rear(Path... hidden) {
        return RescueImage.withOwnMounts(dir.resolve("conf"), dir.resolve("etc"), List.of(hidden));
    }

    /** ReaR after 2.9 checks a file's real path, owner and mode before it reads it. */
    @Test
    void theSettingsAreRootsOwnFilesInTheTrustedFolder() throws Exception {
        sh("""
                mkdir conf etc; echo theirs | tee etc/local.conf >etc/os.conf
                echo mine >linked; chown 4711 linked; chmod 666 linked; ln -s ../linked conf/local.conf
                """);

        assertThat(run(rear(), "cd etc; ls; cat local.conf; stat -c '%F %U %A' local.conf")
                        .lines())
                .satisfiesExactly(
                        names -> assertThat(names).isEqualTo("local.conf"),
                        text -> assertThat(text).isEqualTo("mine"),
                        mode -> assertThat(mode).matches("regular file root -rw-.--.--"));
        assertThat(dir.resolve("etc/local.conf")).hasContent("theirs");
    }

    @Test
    void aHiddenBindMountStaysForEverybodyElse() throws Exception {
        sh("mkdir conf data mysql; touch data/table; mount --bind data mysql");
        try {
            assertThat(run(rear(dir.resolve("mysql")), "ls mysql")).isEmpty();
            assertThat(dir.resolve("mysql/table")).exists();
        } finally {
            sh("umount mysql");
        }
    }

    @ParameterizedTest
    @CsvSource({"0, ''", "1, /boot/efi/EFI/debian/shimx64.efi"})
    void shimBootsTheImageOnlyUnderSecureBoot(int isOn, String loader) throws Exception {
        Files.write(
                Files.createDirectory(dir.resolve("conf")).resolve("site.conf"),
                Resources.toByteArray(Resources.getResource(RescueImage.class, "site.conf")));

        assertThat(run(rear(), """
                                mount -t tmpfs none /sys; mount -t tmpfs none /boot
                                mkdir -p /sys/firmware/efi/efivars /boot/efi/EFI/debian
                                touch /boot/efi/EFI/debian/{grub,shim}x64.efi
                                printf '\\6\\0\\0\\0\\%d' >/sys/firmware/efi/efivars/SecureBoot-8be4df61
                                source etc/site.conf; echo "$SECURE_BOOT_BOOTLOADER"
                                """.formatted(isOn))).isEqualTo(loader);
    }
}
