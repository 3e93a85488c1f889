package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.Timestamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Against the accounts of this system; every Linux has root, daemon and bin. */
class OwnerMapperTest {
    private final List<String> log = new ArrayList<>();
    private final JobMonitor monitor =
            new JobMonitor((level, who, what) -> log.add(who + " " + what));
    private final OwnerMapper owners = new OwnerMapper(false, monitor);

    static FileAttributes owned(String user, int uid, String group, int gid) {
        return new FileAttributes(
                0750, uid, gid, user, group, new Timestamp(0, 0), 0, Collections.emptySortedMap());
    }

    @Test
    void aNameGetsItsNumberHereAndIsToldOnce() throws Exception {
        int uid = listed("/etc/passwd", "daemon");
        int gid = listed("/etc/group", "bin");
        for (int i = 0; i < 2; i++) {
            assertThat(owners.uid(owned("daemon", 4711, "bin", 4712))).isEqualTo(uid);
            assertThat(owners.gid(owned("daemon", 4711, "bin", 4712))).isEqualTo(gid);
            assertThat(owners.uid(owned("daemon", uid, "bin", gid))).isEqualTo(uid);
        }
        assertThat(log)
                .containsExactly(
                        "user daemon is " + uid + " here, and was 4711",
                        "group bin is " + gid + " here, and was 4712");
    }

    @Test
    void whatIsNoNameHereKeepsItsNumber() {
        for (String name : List.of("", "no-such-name", "1", "daemon\0x", "x".repeat(100_000))) {
            assertThat(owners.uid(owned(name, -2, name, 4712))).isEqualTo(-2);
            assertThat(owners.gid(owned(name, -2, name, 4712))).isEqualTo(4712);
        }
    }

    @Test
    void rootNeitherGainsNorLosesAFile() {
        assertThat(owners.uid(owned("root", 4711, "", 0))).isEqualTo(4711);
        assertThat(owners.uid(owned("daemon", 0, "", 0))).isZero();
    }

    @Test
    void endlessOwnersAreNotAllKept() {
        for (int i = 0; i < OwnerMapper.MAX_NAMES; i++) {
            owners.uid(owned("daemon", 10_000 + i, "", 0));
        }
        assertThat(owners.uid(owned("daemon", 4711, "", 0))).isEqualTo(4711);
        assertThat(owners.uid(owned("daemon", 4712, "", 0))).isEqualTo(4712);
        assertThat(monitor.warnings()).isEqualTo(1);
    }

    private static int listed(String file, String name) throws IOException {
        return Files.readAllLines(Path.of(file)).stream()
                .filter(line -> line.startsWith(name + ":"))
                .mapToInt(line -> Integer.parseInt(line.split(":")[2]))
                .findFirst()
                .orElseThrow();
    }
}
