package io.holdfast.chunk;

import io.holdfast.standard.FormatException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * One file, directory, symbolic link or special file of a data piece. Takes ownership of the arrays, which must not be modified.
 *
 * @param name bytes as the file system has them, without '/' or NUL, neither "." nor ".."; empty
 *     only for the root of a piece
 * @param size bytes of a file, its holes included; 0 for others
 * @param linkTarget of a symbolic link; empty for others
 * @param hardlink 0, or a positive number that entries of one inode share within the piece
 * @param device {@code st_rdev} of a device; 0 for others
 * @param holes ranges of a file that read as zeros and take no space; sorted, not touching each
 *     other, at most {@link #MAX_HOLES}
 * @param content chunks of a file in order: the bytes between its holes, one after the other.
 *     Complete also when it was read back from a list that was split into nodes: it then fetches
 *     them as it is walked, keeps only the last one, and may throw {@link
 *     java.io.UncheckedIOException}
 * @param offset where in its only chunk the bytes of a file begin: {@link #dataBytes()} of them are
 *     its own, the chunk may hold other files too. 0 for a file of more chunks, and for others
 * @param subtree node of a directory; empty for others
 * @param digest the {@link #digestOf} a file that may share its chunk, so that the chunk id does not identify its content; 0
 *     when not given
 */
@SuppressWarnings("ArrayRecordComponent") // names are bytes, and there are millions of them
public record ManifestEntry(
        byte[] name,
        Type type,
        FileAttributes attributes,
        long size,
        byte[] linkTarget,
        int hardlink,
        long device,
        List<Hole> holes,
        List<Reference> content,
        int offset,
        Optional<Reference> subtree,
        long digest) {
    /** If a file has more holes, the smaller ones are stored as content. */
    public static final int MAX_HOLES = 1 << 16;

    private static final byte[] NO_BYTES = {};

    public enum Type {
        FILE,
        DIRECTORY,
        SYMLINK,
        FIFO,
        SOCKET,
        CHARACTER_DEVICE,
        BLOCK_DEVICE
    }

    /** A range of a file without content; {@code length} is positive. */
    public record Hole(long offset, long length) {}

    public ManifestEntry {
        holes = List.copyOf(holes);
        content = content instanceof ReferenceList ? content : List.copyOf(content);
        checkName(name);
        require(name, size >= 0 && hardlink >= 0, "a size and a hard link number from 0");
        require(name, type == Type.FILE || content.isEmpty(), "content only in a file");
        require(name, type == Type.FILE || size == 0, "a size only of a file");
        require(name, type == Type.SYMLINK || linkTarget.length == 0, "no link target");
        require(
                name,
                type == Type.FILE || type == Type.DIRECTORY || attributes.flags() == 0,
                "flags only of a file or a directory");
        require(name, (type == Type.DIRECTORY) == subtree.isPresent(), "a subtree in a directory, and only there");
        checkHoles(name, size, holes);
        require(
                name,
                offset == 0
                        || offset > 0
                                && offset < Frame.MAX_PLAIN_BYTES
                                && content.size() == 1
                                && dataBytes(size, holes) <= Frame.MAX_PLAIN_BYTES - offset,
                "an offset only into the one chunk of a small file");
    }

    /** An entry without a digest. */
    public ManifestEntry(
            byte[] name,
            Type type,
            FileAttributes attributes,
            long size,
            byte[] linkTarget,
            int hardlink,
            long device,
            List<Hole> holes,
            List<Reference> content,
            int offset,
            Optional<Reference> subtree) {
        this(name, type, attributes, size, linkTarget, hardlink, device, holes, content, offset, subtree, 0);
    }

    public ManifestEntry withDigest(long value) {
        return value == digest
                ? this
                : new ManifestEntry(
                        name,
                        type,
                        attributes,
                        size,
                        linkTarget,
                        hardlink,
                        device,
                        holes,
                        content,
                        offset,
                        subtree,
                        value);
    }

    /** The same entry as a file of its own, for a piece that numbers its hard links otherwise. */
    public ManifestEntry withoutHardlink() {
        return new ManifestEntry(
                name, type, attributes, size, linkTarget, 0, device, holes, content, offset, subtree, digest);
    }

    /** Returns the digest of a file whose content is the first {@code length} bytes. */
    public static long digestOf(byte[] bytes, int length) {
        return ByteBuffer.wrap(Frame.id(bytes, 0, length).bytes()).getLong();
    }

    /**
     * A number that differs when the content, link target or device number does. It can also differ for equal content that is
     * stored in other chunks. Fetches nothing.
     */
    public long contentId() {
        if (digest != 0) {
            return digest;
        }
        MessageDigest hash = Frame.sha256();
        ByteBuffer layout = ByteBuffer.allocate(16 + 16 * holes.size())
                .putLong(device)
                .putInt(offset)
                .putInt(holes.size());
        holes.forEach(hole -> layout.putLong(hole.offset()).putLong(hole.length()));
        hash.update(layout.array());
        List<Reference> roots = content instanceof ReferenceList list ? list.roots() : content;
        roots.forEach(root -> hash.update(root.id().bytes()));
        return ByteBuffer.wrap(hash.digest(linkTarget)).getLong();
    }

    /** Creates an entry for a file without holes. */
    public static ManifestEntry file(
            byte[] name, FileAttributes attributes, long size, int hardlink, List<Reference> content) {
        return file(name, attributes, size, hardlink, List.of(), content, 0);
    }

    public static ManifestEntry file(
            byte[] name,
            FileAttributes attributes,
            long size,
            int hardlink,
            List<Hole> holes,
            List<Reference> content,
            int offset) {
        return new ManifestEntry(
                name, Type.FILE, attributes, size, NO_BYTES, hardlink, 0, holes, content, offset, Optional.empty());
    }

    /** A directory whose entries are in the node {@code subtree}. */
    public static ManifestEntry directory(byte[] name, FileAttributes attributes, Reference subtree) {
        return new ManifestEntry(
                name, Type.DIRECTORY, attributes, 0, NO_BYTES, 0, 0, List.of(), List.of(), 0, Optional.of(subtree));
    }

    /** A symbolic link, fifo, socket or device. */
    public static ManifestEntry special(
            byte[] name, Type type, FileAttributes attributes, byte[] linkTarget, int hardlink, long device) {
        return new ManifestEntry(
                name, type, attributes, 0, linkTarget, hardlink, device, List.of(), List.of(), 0, Optional.empty());
    }

    /**
     * Finds the chunk that contains an offset into the file's data (holes excluded). Empty if the manifest has no chunk
     * lengths. Fetches no data.
     */
    public Optional<ChunkPosition> locate(long dataOffset) throws IOException {
        return content instanceof ReferenceList list
                ? list.locate(dataOffset)
                : ChunkPosition.FIRST.advanceTo(dataOffset, ManifestWriter.chunkLengths(content));
    }

    /** How many bytes of the file its chunks hold: the size without the holes. */
    public long dataBytes() {
        return dataBytes(size, holes);
    }

    /** An estimate: typically 1 KB, but extended attributes can take megabytes. */
    public long memory() {
        long bytes = 1024L + linkTarget.length + 32L * holes.size();
        bytes += 2L * (attributes.user().length() + attributes.group().length());
        for (Map.Entry<String, byte[]> xattr : attributes.xattrs().entrySet()) {
            bytes += 128L + xattr.getKey().length() + xattr.getValue().length;
        }
        return bytes;
    }

    private static long dataBytes(long size, List<Hole> holes) {
        long bytes = size;
        for (Hole hole : holes) {
            bytes -= hole.length();
        }
        return bytes;
    }

    private static void checkHoles(byte[] name, long size, List<Hole> holes) {
        require(name, holes.size() <= MAX_HOLES, "at most " + MAX_HOLES + " holes");
        long end = -1;
        for (Hole hole : holes) {
            require(
                    name,
                    hole.offset() > end && hole.length() > 0 && hole.length() <= size - hole.offset(),
                    "holes within the file, in order, not touching each other");
            end = hole.offset() + hole.length();
        }
    }

    private static void checkName(byte[] name) {
        boolean dots = name.length > 0 && name.length <= 2;
        for (byte b : name) {
            require(name, b != '/' && b != 0, "a name without '/' and NUL");
            dots &= b == '.';
        }
        require(name, !dots, "a name other than . and ..");
    }

    private static void require(byte[] name, boolean valid, String expected) {
        if (!valid) {
            throw new FormatException("manifest entry", printable(name), expected);
        }
    }

    private static String printable(byte[] name) {
        return new String(name, StandardCharsets.UTF_8);
    }

    /** By content: names and targets are compared byte by byte. */
    @Override
    public boolean equals(Object other) {
        return other instanceof ManifestEntry that
                && Arrays.equals(name, that.name)
                && type == that.type
                && attributes.equals(that.attributes)
                && size == that.size
                && Arrays.equals(linkTarget, that.linkTarget)
                && hardlink == that.hardlink
                && device == that.device
                && holes.equals(that.holes)
                && content.equals(that.content)
                && offset == that.offset
                && digest == that.digest
                && subtree.equals(that.subtree);
    }

    @Override
    public int hashCode() {
        return Objects.hash(Arrays.hashCode(name), type, size, attributes.modified());
    }

    @Override
    public String toString() {
        return type + " " + printable(name) + " (" + size + " bytes)";
    }
}
