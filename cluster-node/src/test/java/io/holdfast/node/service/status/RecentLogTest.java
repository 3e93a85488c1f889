package io.holdfast.node.service.status;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.common.Waits;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecentLogTest {
    @TempDir
    Path data;

    private final ByteArrayOutputStream stderr = new ByteArrayOutputStream();

    @Test
    void keepsTheEndAcrossRestarts() throws Exception {
        for (int start = 0; start < 7; start++) {
            RecentLog log = new RecentLog(data);
            String line = String.valueOf(start).repeat(RecentLog.MAX_FILE_BYTES / 2 - 1) + "\n";
            log.tee(stderr).write(line.getBytes(UTF_8));
            Waits.await().until(log::flush);
        }

        assertThat(new RecentLog(data).read().lines().map(line -> line.charAt(0)))
                .containsExactly('4', '5', '6');
        assertThat(stderr.size()).isEqualTo(7 * RecentLog.MAX_FILE_BYTES / 2);
    }

    @Test
    void aFolderThatCannotBeWrittenCostsOnlyTheCopy() throws Exception {
        RecentLog log = new RecentLog(data.resolve("gone"));
        OutputStream tee = log.tee(stderr);

        tee.write("a line\n".getBytes(UTF_8));

        Waits.await().until(log::flush);
        assertThat(stderr.toString(UTF_8)).isEqualTo("a line\n");
        assertThat(log.gap().orElseThrow()).contains("gone");
    }
}
