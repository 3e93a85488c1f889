package io.holdfast.node.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.chunk.bucket.AccessKeySource;
import io.holdfast.common.UnreadableFileExplainer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyFileAccessCheckTest {
    private static final int NOBODY = 65534;

    @TempDir
    Path dir;

    private Path key(String mode) throws IOException {
        return Files.setPosixFilePermissions(
                Files.writeString(dir.resolve("key"), ""), PosixFilePermissions.fromString(mode));
    }

    @Test
    void aKeyThatAllCanReadIsWarnedOf() throws IOException {
        assertThat(KeyFileAccessCheck.check(key("rw-------"), dir)).isEmpty();
        assertThat(KeyFileAccessCheck.check(key("rw-r--r--"), dir).orElseThrow())
                .contains("chmod 600");
    }

    @Test
    void aKeyOfRootAloneIsRefusedForANodeOfAnotherUser() throws IOException {
        assumeTrue(UnreadableFileExplainer.isRoot(), "only root can give a file away");
        Path key = key("rw-------");
        Files.setAttribute(dir, "unix:uid", NOBODY);

        assertThatThrownBy(() -> KeyFileAccessCheck.check(key, dir)).hasMessageContaining("may not read");

        Files.setAttribute(key, "unix:uid", NOBODY);
        assertThat(KeyFileAccessCheck.check(key, dir)).isEmpty();

        Files.setAttribute(dir, "unix:uid", 0);
        Files.setPosixFilePermissions(dir, PosixFilePermissions.fromString("rwx------"));
        assertThatThrownBy(() -> KeyFileAccessCheck.check(key, key)).hasMessageContaining("may not enter " + dir);
    }

    @Test
    void theCallersOwnKeyIsRefusedForANodeOfAnotherUser() {
        assertThatThrownBy(() -> KeyFileAccessCheck.check(AccessKeySource.PROFILE, "root", "holdfast"))
                .hasMessageContainingAll("AWS profile", "as root", "as holdfast");
        assertThat(KeyFileAccessCheck.check(AccessKeySource.PROFILE, "root", "root"))
                .isPresent();
        assertThat(KeyFileAccessCheck.check(AccessKeySource.INSTANCE, "root", "holdfast"))
                .isEmpty();
    }
}
