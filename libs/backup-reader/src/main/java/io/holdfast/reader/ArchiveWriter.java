package io.holdfast.reader;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.tree.FileContent;
import io.holdfast.agent.tree.TreeDiff;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.ErrorText;
import io.holdfast.common.PathBytes;
import io.holdfast.common.PathEscaper;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.apache.commons.compress.archivers.ArchiveEntry;
import org.apache.commons.compress.archivers.ArchiveOutputStream;

/**
 * Writes a backup's file tree as an archive. On damage it omits the trailer, so that the archive cannot pass as complete.
 *
 * @param <E> the format's entry type
 */
public abstract class ArchiveWriter<E extends ArchiveEntry> {
    private final ArchiveOutputStream<E> archive;

    ArchiveWriter(ArchiveOutputStream<E> archive) {
        this.archive = archive;
    }

    /** Returns the archive header for an entry; empty if the format does not support its type. */
    abstract Optional<E> header(byte[] path, ManifestEntry entry);

    /** Whether a symbolic link's target is stored as its content. */
    abstract boolean storesTargetAsContent();

    /**
     * Writes {@code top} and its descendants under {@code name}, and finishes the archive.
     *
     * @param name empty to put the folder's contents at the archive's root
     * @param skipped receives the path of each entry that the format does not support
     * @return the number of entries that lost extended attributes, ACLs or flags
     */
    public final long write(PieceReader piece, ManifestEntry top, byte[] name, Consumer<byte[]> skipped)
            throws IOException {
        LongAdder stripped = new LongAdder();
        TreeDiff.walk(piece, top, new TreeDiff.Sink() {
            @Override
            public void accept(TreeDiff.Change change) throws IOException {
                ManifestEntry entry = Objects.requireNonNull(change.after());
                byte[] path = change.path().length == 0 ? name : PathBytes.join(name, change.path());
                FileAttributes attributes = entry.attributes();
                stripped.add(attributes.xattrs().isEmpty() && attributes.flags() == 0 ? 0 : 1);
                if (path.length > 0 && !add(piece, path, entry)) {
                    skipped.accept(path);
                }
            }

            @Override
            public void onDamaged(byte[] path, String why) throws IOException {
                throw corruptEntry(PathBytes.join(name, path), why);
            }
        });
        archive.finish();
        return stripped.sum();
    }

    private boolean add(PieceReader piece, byte[] path, ManifestEntry entry) throws IOException {
        Optional<E> header = header(path, entry);
        if (header.isEmpty()) {
            return false;
        }
        archive.putArchiveEntry(header.get());
        if (entry.type() == ManifestEntry.Type.SYMLINK && storesTargetAsContent()) {
            archive.write(entry.linkTarget());
        } else if (header.get().getSize() > 0) {
            try {
                new FileContent(piece, entry).copyTo(archive);
            } catch (StoreException e) {
                throw corruptEntry(path, ErrorText.of(e));
            }
        }
        archive.closeArchiveEntry();
        return true;
    }

    private static StoreException corruptEntry(byte[] path, String why) {
        return new StoreException.Corrupt(PathEscaper.of(path) + " is damaged: " + why);
    }

    /** An entry's {@code st_mode}. */
    static int mode(ManifestEntry entry) {
        int type = switch (entry.type()) {
            case FIFO -> 0010000;
            case CHARACTER_DEVICE -> 0020000;
            case DIRECTORY -> 0040000;
            case BLOCK_DEVICE -> 0060000;
            case FILE -> 0100000;
            case SYMLINK -> 0120000;
            case SOCKET -> 0140000;
        };
        return type | entry.attributes().mode();
    }
}
