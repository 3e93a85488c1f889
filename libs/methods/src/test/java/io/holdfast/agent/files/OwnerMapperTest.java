package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.Timestamp;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Against the accounts of this system; every Linux has root, daemon and bin. */
class OwnerMapperTest {
    private final List<String> log = new ArrayList<>();
    private final JobMonitor monitor = new JobMonitor((level, who, what) -> log.add(who + " " + what));
    private final OwnerMapper owners = new OwnerMapper(false, monitor);

    static FileAttributes owned(String user, int uid, String group, int gid) {
        return new FileAttributes(0750, uid, gid, user, group, new Timestamp(0, 0), 0, Collections.emptySortedMap());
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
                        "user daemon is " + uid + " here, and was 4711", "group bin is " + gid + " here, and was 4712");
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

    private static SortedMap<String, byte[]> aclOfUsers(int... ids) {
        ByteBuffer acl = ByteBuffer.allocate(4 + 8 * ids.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(2);
        Arrays.stream(ids)
                .forEach(id -> acl.putShort((short) 2).putShort((short) 6).putInt(id));
        return new TreeMap<>(Map.of(FileScanner.ACCESS_ACL, acl.array()));
    }

    @Test
    void anAclAdmitsTheSamePeopleAndNobodyElse() throws Exception {
        int daemon = listed("/etc/passwd", "daemon");
        int bin = listed("/etc/passwd", "bin");
        assertThat(new PosixAcls().withNames(aclOfUsers(daemon, 4711)).get(FileAttributes.ACL_NAMES))
                .asString()
                .isEqualTo("user:" + daemon + "=daemon\n");

        var stored = aclOfUsers(bin, 4711, 4712, 4713);
        stored.put(
                FileAttributes.ACL_NAMES,
                ("user:" + bin + "=no-such-user\nuser:4712=daemon\nuser:4713=not-yet\n")
                        .getBytes(StandardCharsets.UTF_8));
        var file = new FileAttributes(0660, 0, 0, "", "", new Timestamp(0, 0), 0, stored);
        assertThat(owners.xattrs(file)).containsOnlyKeys(FileScanner.ACCESS_ACL);
        assertThat(owners.xattrs(file).get(FileScanner.ACCESS_ACL))
                .isEqualTo(aclOfUsers(daemon, 4711, 4713).get(FileScanner.ACCESS_ACL));
        assertThat(log)
                .filteredOn(line -> line.contains("no-such-user is left out of ACLs"))
                .hasSize(1);
        assertThat(new OwnerMapper(true, monitor).xattrs(file).get(FileScanner.ACCESS_ACL))
                .isEqualTo(stored.get(FileScanner.ACCESS_ACL));
    }
}
