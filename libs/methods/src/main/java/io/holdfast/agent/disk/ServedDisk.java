package io.holdfast.agent.disk;

import io.holdfast.agent.files.BlockFile;
import io.holdfast.agent.nbd.NbdServer;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.StoredImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * A disk of a backup that the agent serves, as the backing file of a qcow2 overlay. The overlay's header names the backup, so it
 * can never be opened over another one, and it is the only record that an unfinished copy needs.
 *
 * @param number among {@link GuestRestore#diskNames}
 * @param state identifies the disk's content in a piece with several states; otherwise empty
 * @param socket as libvirt names it
 */
record ServedDisk(UUID piece, int number, String state, Path socket) {
    static final String UNREACHED =
            "the guest does not start from its backup, as under SELinux, so its disks are written first: ";

    private static final Pattern URI_FORM = Pattern.compile(
            "nbd\\+unix:///(\\w{8}(?:-\\w{4}){3}-\\w{12})\\.(\\d{1,5})\\.?(\\w*)\\?socket=(/.*/holdfast-\\w+\\.sock)");

    static ServedDisk of(StoredDump stored, String disk, Path socket) throws JobFailed {
        return new ServedDisk(
                stored.pieceId(), GuestRestore.diskNames(stored).indexOf(disk), stateOf(stored, disk), socket);
    }

    private static String stateOf(StoredDump stored, String disk) throws JobFailed {
        return stored.isState()
                ? Long.toHexString(
                        stored.image(disk + ImageRestorer.STREAM_SUFFIX).contentId())
                : "";
    }

    /** A state counts in any piece, because each checkpoint of a job gives way to the next. */
    boolean isIn(StoredDump stored) throws JobFailed {
        List<String> disks = GuestRestore.diskNames(stored);
        return state.isEmpty()
                ? piece.equals(stored.pieceId())
                : number < disks.size() && state.equals(stateOf(stored, disks.get(number)));
    }

    /** Returns the disk that a qcow2 file still depends on. */
    static Optional<ServedDisk> below(Path overlay) throws IOException {
        if (!Files.isRegularFile(overlay) || !Files.isReadable(overlay)) {
            return Optional.empty();
        }
        try (BlockFile file = BlockFile.openForReading(overlay)) {
            return Optional.of(URI_FORM.matcher(new ImageHeader(file).backingFile()))
                    .filter(uri -> uri.matches())
                    .map(uri -> new ServedDisk(
                            UUID.fromString(uri.group(1)),
                            Integer.parseInt(uri.group(2)),
                            uri.group(3),
                            Path.of(uri.group(4))));
        }
    }

    /**
     * Starts to serve all disks of a backup.
     *
     * @param piece the one that the overlays name
     */
    static NbdServer serveAll(LibvirtHost host, StoredDump stored, UUID piece, Path socket, JobMonitor progress)
            throws IOException {
        if (host.usesAppArmor()) {
            AppArmorRule.OF_HOST.install(stored.monitor());
        }
        Map<String, StoredImage> exports = new HashMap<>();
        List<String> disks = GuestRestore.diskNames(stored);
        for (int number = 0; number < disks.size(); number++) {
            exports.put(
                    new ServedDisk(piece, number, stateOf(stored, disks.get(number)), socket).export(),
                    stored.image(disks.get(number) + ImageRestorer.STREAM_SUFFIX));
        }
        return new NbdServer(host.toLocalPath(socket), host.qemuUser(), exports, progress);
    }

    private String export() {
        return piece + "." + number + (state.isEmpty() ? "" : "." + state);
    }

    QemuImage.Backing backing() {
        return new QemuImage.Backing("nbd+unix:///" + export() + "?socket=" + socket, QemuImage.RAW_FORMAT);
    }
}
