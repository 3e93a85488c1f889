package io.holdfast.node.cli.browse;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.piece.OmissionReport;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.tree.FileContent;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.ErrorText;
import io.holdfast.common.PathEscaper;
import io.holdfast.node.api.Counts;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.reader.ArchiveWriter;
import io.holdfast.reader.TarWriter;
import io.holdfast.reader.ZipWriter;
import io.holdfast.standard.Letters;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Writes a backed-up file, or an archive of a folder, to standard output. */
@Command(
        name = "cat",
        description = {
            "Print a backed-up file, or a folder as tar or zip.",
            "It needs the passphrase, and no agent. Exit code 6: the backup or the archive lacks something, which is listed."
        },
        footer = {
            "",
            "Example: holdfast cat db1:/etc/fstab --at yesterday",
            "         holdfast cat db1:/etc --archive tar --store /mnt/disk > etc.tar"
        })
public final class CatCommand extends BackupReadCommand {
    private static final int BUFFER_BYTES = 64 << 10;
    private static final int MAX_JSON_BYTES = 16_000_000;

    /** The formats of {@code --archive}. */
    enum Archive {
        TAR,
        ZIP;

        @Override
        public String toString() {
            return Letters.lower(name());
        }
    }

    @Parameters(index = "0", paramLabel = "BACKUP", description = BACKUP_HELP)
    private String backupSpec = "";

    @Option(names = "--at", paramLabel = "TIME", description = AT_HELP)
    private @Nullable String at;

    @Option(names = "--last-clean", description = LAST_CLEAN_HELP)
    private boolean lastClean;

    @Option(names = "--archive", paramLabel = "FORMAT", description = "tar or zip. Needed for a folder.")
    private @Nullable Archive archive;

    @Override
    void validateOptions(CommandOutput output) throws IOException {
        if (archive != null && output.isJson()) {
            throw CliException.usage("--archive and --json cannot be combined.", "Omit one of them.");
        }
        Path stdout = Path.of("/proc/self/fd/1");
        if (archive != null
                && Files.isSymbolicLink(stdout)
                && Files.readSymbolicLink(stdout).toString().matches("/dev/(pts/|tty).*")) {
            throw CliException.usage("An archive is not written to a terminal.", "Redirect it: > FILE");
        }
    }

    @Override
    int run(BackupReader backups, CommandOutput output) throws IOException {
        BackupSelection choice = selectBackup(backups, backupSpec, at, lastClean, output);
        PieceReader piece = backups.open(choice.piece());
        List<String> paths = choice.resolveIncludes(List.of());
        int omissions = warnOfOmissions(choice.piece(), piece, paths, output);
        ManifestEntry entry = piece.entry(choice.path()).orElseThrow(() -> notInBackup(choice));
        // A single file is complete even if the catalog reports that others were omitted.
        boolean whole =
                archive == null ? OmissionReport.of(piece, paths).omissions().isEmpty() : omissions == 0;
        if (output.isJson()) {
            output.result(toJsonResult(piece, entry, choice), "");
            return whole ? ExitCode.DONE : ExitCode.INCOMPLETE;
        }
        // Unlike System.out, this stream reports a full disk.
        OutputStream out = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), BUFFER_BYTES);
        try {
            int code = ExitCode.DONE;
            if (archive == null) {
                requireFile(entry, choice.absolutePath());
                new FileContent(piece, entry).copyTo(out);
            } else {
                code = writeArchive(
                        archive == Archive.TAR ? new TarWriter(out) : new ZipWriter(out), piece, entry, choice, output);
            }
            out.flush();
            return whole ? code : ExitCode.INCOMPLETE;
        } catch (StoreException e) {
            throw CliException.failed(
                    "The output is incomplete. " + ErrorText.of(e) + ".",
                    "To get all that is intact, see: holdfast extract --help");
        }
    }

    /** The result of {@code --json}. */
    record Printed(UUID backup, String path, long size, String base64) {}

    private static Printed toJsonResult(PieceReader piece, ManifestEntry file, BackupSelection choice)
            throws IOException {
        requireFile(file, choice.absolutePath());
        if (file.size() > MAX_JSON_BYTES) {
            throw CliException.usage(
                    "%s is larger than %s, too large for JSON."
                            .formatted(choice.absolutePath(), CliFormat.bytes(MAX_JSON_BYTES)),
                    "Omit --json.");
        }
        ByteBuffer content = ByteBuffer.allocate((int) file.size());
        new FileContent(piece, file).read(0, content);
        return new Printed(
                choice.piece().piece(),
                choice.absolutePath(),
                file.size(),
                Base64.getEncoder().encodeToString(content.array()));
    }

    private static void requireFile(ManifestEntry entry, String path) {
        switch (entry.type()) {
            case FILE -> {}
            case SYMLINK ->
                throw CliException.usage(
                        "%s is a symbolic link to %s.".formatted(path, PathEscaper.of(entry.linkTarget())),
                        "Name the file that it points to.");
            default ->
                throw CliException.usage(
                        path + (entry.type() == ManifestEntry.Type.DIRECTORY ? " is a folder." : " is a special file."),
                        "Add --archive tar or --archive zip.");
        }
    }

    private static int writeArchive(
            ArchiveWriter<?> writer, PieceReader piece, ManifestEntry top, BackupSelection choice, CommandOutput output)
            throws IOException {
        String root = choice.piece().root();
        byte[] name = top.name().length > 0
                ? top.name()
                : root.substring(root.lastIndexOf('/') + 1).getBytes(UTF_8);
        List<byte[]> skipped = new ArrayList<>();
        long stripped = writer.write(piece, top, name, skipped::add);
        skipped.forEach(path ->
                output.note("Skipped %s: this format cannot hold a file of its type.".formatted(PathEscaper.of(path))));
        if (stripped > 0) {
            output.note(
                    "The archive lacks the extended attributes, ACLs or flags of %s. To keep them, see: holdfast extract --help"
                            .formatted(Counts.of(stripped, "file")));
        }
        return skipped.isEmpty() ? ExitCode.DONE : ExitCode.INCOMPLETE;
    }
}
