package io.holdfast.agent.rescue;

import io.holdfast.agent.files.MountTable;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.OmissionReportingRestore;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.ErrorText;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Restores all files of a backup onto the file systems that ReaR has recreated.
 *
 * @param agentFolder this agent's folder, in the rescue system's memory
 */
record SystemRestore(Method.Restore restore, RescueSystem system, Method files, Path agentFolder)
        implements Method.Transfer {
    private static final int MAX_TEXT_BYTES = 4 << 20;

    @Override
    public Outcome.Builder run(JobStorage storage, JobMonitor monitor) throws IOException {
        if (restore.order().getDryRun()) {
            return restoreSystem(storage, monitor);
        }
        system.beginJob();
        try {
            return restoreSystem(storage, monitor);
        } catch (IOException | RuntimeException e) {
            reportFailure(ErrorText.of(e));
            throw e;
        } finally {
            system.endJob();
        }
    }

    private void reportFailure(String reason) throws IOException {
        system.showStatus("The restore has failed: %s. Waiting for: holdfast restore %s:%s"
                .formatted(reason, restore.piece(), ClientResource.RESCUE_SOURCE));
    }

    private Outcome.Builder restoreSystem(JobStorage storage, JobMonitor monitor) throws IOException {
        List<String> paths;
        List<String> leftOut;
        Path originalAgent;
        try (PieceReader piece = PieceReader.open(storage, restore.key(), restore.header(), monitor::checkCancelled)) {
            StoredDump dump = StoredDump.forCheck(piece, restore.order().getFrom(), monitor, restore.order());
            if (!dump.note(RescueImage.ID).orElse("").equals(system.imageId())) {
                throw JobFailed.refusal(
                        "This machine has booted the rescue image of another backup, whose disks may differ; nothing was restored. Boot the one from: holdfast rescue %s --output FILE"
                                .formatted(restore.piece()));
            }
            if (restore.order().getDryRun()) {
                return Outcome.newBuilder()
                        .setState(Outcome.State.COMPLETED)
                        .setMessage("The machine has booted this backup's rescue image");
            }
            originalAgent = Path.of(readText(dump, RescueMethod.AGENT_FOLDER_STREAM));
            String mounts = readText(dump, RescueMethod.MOUNTS_STREAM);
            piece.endWalk();
            system.awaitDisks(monitor);
            leftOut = withoutDisk(piece, mounts);
            paths = allBut(piece, piece.root(), "", leftOut);
        }
        leftOut.forEach(point -> monitor.warn(
                "%s is not restored, because its file system was not recreated. If it is lost, mount a new one after the reboot and restore %s:%s"
                        .formatted(point, restore.piece(), point)));
        Outcome.Builder outcome = restoreFiles(paths, storage, monitor);
        if (outcome.getState() == Outcome.State.FAILED) {
            reportFailure(outcome.getMessage());
            return outcome;
        }
        new AgentHandover(RescueSystem.TARGET, originalAgent, agentFolder).run(monitor);
        String summary = "Files restored: %s. Warnings in the job's log: %s"
                .formatted(outcome.getFilesTotal() + outcome.getFilesUnchanged(), monitor.warnings());
        system.reportRestored(summary);
        return outcome.addAllUnmounted(leftOut)
                .setWarnings(monitor.warnings())
                .setState(monitor.warnings() == 0 ? Outcome.State.COMPLETED : Outcome.State.COMPLETED_WITH_WARNINGS)
                .setMessage(summary + ". ReaR now installs the boot loader; when it has finished, reboot the machine");
    }

    private static String readText(StoredDump dump, String stream) throws IOException {
        return new String(dump.readBytes(stream, MAX_TEXT_BYTES), StandardCharsets.UTF_8);
    }

    /** Returns the mount points whose files would land on another file system, such as those of NFS or of a disk that was not replaced. */
    private static List<String> withoutDisk(PieceReader piece, String mounts) throws IOException {
        MountTable table = MountTable.read();
        List<String> found = new ArrayList<>();
        for (String point : mounts.split("\0", 0)) {
            Path target = Path.of(RescueSystem.TARGET + point);
            if (!table.isMountPoint(target) && hasEntries(piece, point)) {
                found.add(point);
            }
        }
        return found;
    }

    private static boolean hasEntries(PieceReader piece, String path) throws IOException {
        ManifestEntry entry = piece.entry(path.replaceFirst("^/", "")).orElse(null);
        return entry != null
                && entry.type() == ManifestEntry.Type.DIRECTORY
                && piece.entries(entry).iterator().hasNext();
    }

    /** Returns the fewest paths that select all of a folder, except for dumps and the given absolute paths. */
    private static List<String> allBut(PieceReader piece, ManifestEntry folder, String at, List<String> leftOut)
            throws IOException {
        List<String> paths = new ArrayList<>();
        for (ManifestEntry entry : piece.entries(folder)) {
            String path = at + "/" + PathBytes.text(entry.name());
            if (Source.isInFolder(path) || leftOut.contains(path)) {
                continue;
            }
            if (leftOut.stream().anyMatch(point -> ClientResource.isIn(point, path))) {
                paths.addAll(allBut(piece, entry, path, leftOut));
            } else {
                paths.add(path.substring(1));
            }
        }
        return paths;
    }

    private Outcome.Builder restoreFiles(List<String> paths, JobStorage storage, JobMonitor monitor)
            throws IOException {
        String target = RescueSystem.TARGET.toString();
        Method.Transfer transfer = new OmissionReportingRestore(
                files,
                new Method.Restore(
                        new Identifier(
                                restore.output().endpoint(), "WRITE", List.of(Flag.NUMERIC_OWNERS.param()), target),
                        restore.job(),
                        restore.piece(),
                        restore.header(),
                        restore.key(),
                        restore.order().toBuilder()
                                .setTarget(target)
                                .clearUndo() // ReaR has just made these file systems
                                .clearFrom()
                                .clearInclude()
                                .addAllInclude(paths)
                                .setOverwrite(RestoreOrder.Overwrite.CHANGED)
                                .build()));
        system.showStatus("Restoring the files. The command that started this shows the progress.");
        return transfer.run(storage, monitor);
    }
}
