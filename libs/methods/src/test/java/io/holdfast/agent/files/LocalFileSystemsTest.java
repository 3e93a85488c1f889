package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalFileSystemsTest {
    private static final LocalFileSystems LOCAL = LocalFileSystems.of(MountTable.parse("""
                            20 1 253:0 / / rw shared:1 - ext4 /dev/mapper/vg-root rw
                            21 20 0:20 / /run rw - tmpfs tmpfs rw
                            22 20 253:1 / /srv rw - xfs /dev/mapper/vg-srv rw
                            23 20 253:1 /www /var/my\\040www rw - xfs /dev/mapper/vg-srv rw
                            24 20 253:0 /usr /usr ro - ext4 /dev/mapper/vg-root rw
                            25 20 0:30 / /mnt/nfs rw - nfs4 files:/export rw
                            26 20 7:0 / /snap/core ro - squashfs /dev/loop0 ro
                            27 20 0:31 / /pool rw - btrfs /dev/sdb rw
                            28 20 0:31 /@home /home rw - btrfs /dev/sdb rw
                            29 21 0:4 net:[4026532] /run/netns/a rw - nsfs nsfs rw
                            30 20 0:32 / /tank rw - zfs tank rw
                            31 20 253:2 /mysql /var/lib/mysql rw - xfs /dev/mapper/vg-data rw
                            32 20 253:2 / /data rw - xfs /dev/mapper/vg-data rw
                            """));

    private static byte[] path(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @CsvSource({
        "run, tmpfs is mounted",
        "mnt/nfs, nfs4 is mounted",
        "snap/core, squashfs is mounted",
        "var/my www, bind mount of /srv/www",
        "var/lib/mysql, bind mount of /data/mysql"
    })
    void otherMountsAreKeptAsEmptyFolders(String point, String reason) {
        assertThat(LOCAL.skipReason(path(point))).contains(reason);
        assertThat(LOCAL.contains(path(point))).isTrue();
        assertThat(LOCAL.contains(path(point + "/file"))).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"srv", "usr", "pool", "home", "tank", "data", "running", "mnt"})
    void localDisksAreRead(String folder) {
        assertThat(LOCAL.skipReason(path(folder))).isEmpty();
        assertThat(LOCAL.contains(path(folder + "/file"))).isTrue();
    }

    @Test
    void aSourceOnAShareIsReadWithoutItsNeighbours() {
        IncludeFilter filter = new IncludeFilter(List.of(path("mnt/nfs/mine")), LOCAL::contains);

        assertThat(filter.includes(path("etc/fstab"))).isTrue();
        assertThat(filter.includes(path("mnt/nfs/theirs"))).isFalse();
        assertThat(filter.notFound()).hasSize(1);
        assertThat(filter.includes(path("mnt/nfs/mine/file"))).isTrue();
        assertThat(filter.notFound()).isEmpty();
    }

    @Test
    void idleDisksEarlyBindMountsAndSnapshotsAreFound() {
        MountTable mounts = MountTable.parse("""
                        1 0 0:30 /@ / rw - btrfs /dev/sda2 rw
                        2 1 0:30 /@snapshots /.snapshots rw - btrfs /dev/sda2 rw
                        3 1 8:17 /mysql /var/lib/mysql rw - ext4 /dev/sdb1 rw
                        4 1 8:17 / /data rw - ext4 /dev/sdb1 rw
                        5 1 8:17 /www /var/www rw - ext4 /dev/sdb1 rw
                        6 1 0:40 / /archive rw - autofs systemd-1 rw
                        7 1 0:41 / /proc/sys/fs/binfmt_misc rw - autofs systemd-1 rw
                        """);
        assertThat(mounts.idleAutomounts()).containsExactly(Path.of("/archive"));
        assertThat(mounts.bindMountsListedFirst()).containsExactly(Path.of("/var/lib/mysql"));
        LocalFileSystems local = LocalFileSystems.of(mounts);
        assertThat(local.contains(".snapshots/1/snapshot".getBytes(StandardCharsets.UTF_8)))
                .isFalse();
        assertThat(local.contains("data/.snapshots/1".getBytes(StandardCharsets.UTF_8)))
                .isTrue();
    }
}
