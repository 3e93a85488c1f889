package io.holdfast.agent.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the disks that another machine may have too: those of a SAN or a storage cluster, also below LVM, RAID or multipath.
 *
 * @param sysfs where sysfs is mounted
 */
record NetworkDisks(Path sysfs) {
    /** A part of a disk's path in sysfs: iSCSI, Fibre Channel, NVMe over Fabrics, Ceph, NBD, DRBD, ATA over Ethernet. */
    private static final Pattern TRANSPORT =
            Pattern.compile("/(session\\d|rport-|nvme-fabrics/|(rbd|nbd|drbd)\\d|etherd!)");

    /** The network disks that a block device is on, by its {@code MAJOR:MINOR}. */
    Set<Path> of(String number) throws IOException {
        Set<Path> found = new HashSet<>();
        Path entry = sysfs.resolve("dev/block").resolve(number);
        if (Files.exists(entry)) {
            collect(entry.toRealPath(), found);
        }
        return found;
    }

    private static void collect(Path entry, Set<Path> found) throws IOException {
        Path disk = Files.exists(entry.resolve("partition")) ? entry.resolveSibling("") : entry;
        // An NVMe disk with several paths lies beside the links to its controllers.
        boolean isMultipath = disk.toString().contains("/nvme-subsystem/");
        List<Path> paths = isMultipath ? linksIn(disk.resolveSibling("")) : List.of(disk);
        if (paths.stream().anyMatch(NetworkDisks::hasTransport)) {
            found.add(disk);
        }
        for (Path lower : linksIn(disk.resolve("slaves"))) {
            collect(lower, found);
        }
    }

    private static boolean hasTransport(Path entry) {
        return TRANSPORT.matcher(entry.toString()).find();
    }

    private static List<Path> linksIn(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> links = Files.list(folder).filter(Files::isSymbolicLink)) {
            List<Path> targets = new ArrayList<>();
            for (Path link : links.toList()) {
                targets.add(link.toRealPath());
            }
            return List.copyOf(targets);
        }
    }
}
