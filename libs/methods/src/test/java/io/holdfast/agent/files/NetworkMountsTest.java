package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NetworkMountsTest {
    @TempDir
    Path sysfs;

    private static final MountTable TABLE = MountTable.parse("""
                    1 0 8:1 / / rw - ext4 /dev/sda1 rw
                    2 1 0:40 / /srv/shared rw - autofs systemd-1 rw
                    3 2 0:41 / /srv/shared rw - nfs4 nas:/export rw
                    4 3 8:2 / /srv/shared/cache rw - xfs /dev/sda2 rw
                    5 1 0:42 / /home/drive rw - fuse.sshfs ada@host:/ rw
                    6 1 0:43 / /pool rw - fuse.mergerfs 1:2 rw
                    """);

    @ParameterizedTest
    @CsvSource({
        // target, confirmed, refused
        "/srv/shared/www, , nas:/export",
        "/srv, , nas:/export",
        "/srv, nas:/other, nas:/export",
        "/srv, nas:/export, ",
        "/srv/shared/cache/a, , ",
        "/srv/www, , ",
        "/home, nas:/export, ada@host:/",
        "/pool, , "
    })
    void aTargetOnOrAboveANetworkMountNeedsItsConfirmation(String target, String confirmed, String refused) {
        assertThat(NetworkMounts.firstUnconfirmed(
                                TABLE, Path.of(target), confirmed == null ? List.of() : List.of(confirmed))
                        .map(MountTable.Mount::source)
                        .orElse(null))
                .isEqualTo(refused);
    }

    /** Makes a device's entry in sysfs, as the kernel's drivers name it. */
    private Path device(String number, String path, Path... slaves) throws IOException {
        Path entry = Files.createDirectories(sysfs.resolve("devices").resolve(path));
        Path numbers = Files.createDirectories(sysfs.resolve("dev/block"));
        Files.createSymbolicLink(numbers.resolve(number), entry);
        for (Path slave : slaves) {
            Path folder = Files.createDirectories(entry.resolve("slaves"));
            Files.createSymbolicLink(folder.resolve(slave.getFileName()), slave);
        }
        return entry;
    }

    private Optional<String> refusedDisk(String root, String data, Path target, String... confirmed)
            throws IOException {
        MountTable table = MountTable.parse("""
                        1 0 %s / / rw - ext4 /dev/root rw
                        2 1 %s / /no-such/data rw - xfs /dev/mapper/data rw
                        """.formatted(root, data));
        return NetworkMounts.firstUnconfirmedDisk(table, new NetworkDisks(sysfs), target, List.of(confirmed));
    }

    @ParameterizedTest
    @CsvSource({
        "platform/host3/session1/target3:0:0/3:0:0:1/block/sdb, true",
        "pci0000:00/0000:05:00.0/host4/rport-4:0-2/target4:0:0/4:0:0:1/block/sdb, true",
        "virtual/nvme-fabrics/ctl/nvme1/nvme1n1, true",
        "rbd/0/block/rbd0, true",
        "virtual/block/drbd0, true",
        "pci0000:00/0000:00:17.0/ata2/host1/target1:0:0/1:0:0:0/block/sdb, false",
        "pci0000:00/0000:00:02.0/virtio1/block/vdb, false"
    })
    void aVolumeOnANetworkDiskNeedsItsConfirmation(String disk, boolean isRefused) throws IOException {
        device("8:16", disk);
        Path partition = device("8:17", disk + "/part1");
        Files.createFile(partition.resolve("partition"));
        device("253:0", "virtual/block/dm-0", partition);
        Path target = Path.of("/no-such");

        assertThat(refusedDisk("8:1", "253:0", target).isPresent()).isEqualTo(isRefused);
        assertThat(refusedDisk("8:1", "253:0", target, "/dev/mapper/data")).isEmpty();
        assertThat(refusedDisk("8:1", "253:0", Path.of("/no-such/www"))).isEmpty();
        assertThat(refusedDisk("8:16", "253:0", target))
                .as("the system's own disk")
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"virtual/nvme-fabrics/ctl/nvme1, true", "pci0000:00/0000:03:00.0/nvme/nvme1, false"})
    void anNvmeDiskIsJudgedByItsControllers(String controller, boolean isRefused) throws IOException {
        Path disk = device("259:1", "virtual/nvme-subsystem/nvme-subsys1/nvme1n1");
        Files.createSymbolicLink(disk.resolveSibling("nvme1"), device("241:1", controller));

        assertThat(refusedDisk("8:1", "259:1", Path.of("/no-such/data")).isPresent())
                .isEqualTo(isRefused);
    }

    @Test
    void aDeviceThatIsTheTargetIsJudgedByItsNumber() throws IOException {
        device("1:3", "platform/host3/session1/target3:0:0/3:0:0:1/block/sdb");

        assertThat(refusedDisk("8:1", "8:2", Path.of("/dev/null"))).contains("/dev/null");
    }
}
