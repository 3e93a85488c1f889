package io.holdfast.importers.foreign;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.base.CharMatcher;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import io.holdfast.importers.EntrySink;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads one snapshot from two commands that walk it in the same order. {@code dump} has content, exact names and extended
 * attributes, but no hard links, special files or fractions of seconds; {@code find} has those. What neither has comes from
 * {@link ResticTrees}: the details of special files and, with an old restic, inode numbers.
 */
final class ResticSnapshotReader {
    /** Replaces each byte that is not UTF-8 in restic's JSON. */
    static final char REPLACEMENT_CHAR = 0xfffd;

    private static final Map<String, ManifestEntry.Type> SPECIAL_TYPES = Map.of(
            "fifo",
            ManifestEntry.Type.FIFO,
            "socket",
            ManifestEntry.Type.SOCKET,
            "chardev",
            ManifestEntry.Type.CHARACTER_DEVICE,
            "dev",
            ManifestEntry.Type.BLOCK_DEVICE);
    private static final Set<String> DUMPED_TYPES = Set.of("dir", "file", "symlink");

    private final ForeignProgram restic;
    private final ResticTrees trees;
    private final String rootTree;
    private final EntrySink sink;
    private final List<ResticFolder> parents = new ArrayList<>(List.of(new ResticFolder("")));
    private final Map<String, byte[]> pathsByInode = new HashMap<>();

    /** A folder that leads to the current entry, and the position of the walk in it. */
    private static final class ResticFolder {
        final String prefix;
        int index = -1;

        @Nullable
        JsonNode nodes;

        ResticFolder(String prefix) {
            this.prefix = prefix;
        }
    }

    ResticSnapshotReader(ForeignProgram restic, ResticTrees trees, String rootTree, EntrySink sink) {
        this.restic = restic;
        this.trees = trees;
        this.rootTree = rootTree;
        this.sink = sink;
    }

    void read(String id) throws IOException {
        try (JsonParser listing = restic.startJson("find", "--json", "--snapshot", id, "*");
                InputStream dump = restic.start("dump", id, "/")) {
            TarParser tar = new TarParser(dump);
            TarMember member = tar.next();
            JsonNode node;
            while ((node = ForeignProgram.nextElement(listing, "matches")) != null) {
                String listed = node.path("path").asText();
                parents.subList(CharMatcher.is('/').countIn(listed), parents.size())
                        .clear();
                parents.getLast().index++;
                if (DUMPED_TYPES.contains(node.path("type").asText())) {
                    if (member == null || !comparablePath(listed).equals(comparablePath(member.text("path")))) {
                        throw restic.failure("the dump of snapshot " + id + " lacks " + listed);
                    }
                    emitDumped(node, member);
                    member = tar.next();
                } else {
                    byte[] path = (parents.getLast().prefix + ResticTrees.name(storedNode())).getBytes(ISO_8859_1);
                    emitSpecial(node, path);
                    if (member != null && Arrays.equals(member.path(), path)) {
                        member = tar.next(); // at the top level, it is dumped as an empty file
                    }
                }
            }
            if (member != null) {
                throw restic.failure("the listing of snapshot " + id + " lacks " + member.text("path"));
            }
        } catch (JsonParseException e) {
            // Both commands succeed without a tree that they cannot load; find says so amid its
            // JSON.
            throw new IOException(
                    restic.failure("restic cannot list all of snapshot " + id).getMessage(), e);
        }
    }

    /** Reduces a path to the characters that {@code find} and {@code dump} print identically. */
    private static String comparablePath(String path) {
        return CharMatcher.is('/').trimFrom(CharMatcher.ascii().retainFrom(path));
    }

    private void emitDumped(JsonNode node, TarMember member) throws IOException {
        byte[] path = member.path();
        FileAttributes attributes =
                attributes(node, ForeignXattrs.of(member, name -> name, sink).values());
        if (member.type() == '5') {
            sink.folder(path, attributes);
            parents.add(new ResticFolder(member.text("path")));
        } else if (node.path("links").asLong() < 2 || !tryEmitHardLink(node, path)) {
            if (member.type() == '2') {
                sink.special(path, ManifestEntry.Type.SYMLINK, attributes, linkTarget(member), 0);
            } else {
                sink.file(path, attributes, member.content());
            }
        }
    }

    private byte[] linkTarget(TarMember link) throws IOException {
        if (link.text("linkpath").contains(ResticTrees.utf8(String.valueOf(REPLACEMENT_CHAR)))) {
            JsonNode raw = storedNode().path("linktarget_raw");
            if (raw.isTextual()) {
                return raw.binaryValue();
            }
            sink.skipped(link.path(), "restic has replaced the bytes of its link target that are not UTF-8");
        }
        return link.bytes("linkpath");
    }

    private void emitSpecial(JsonNode node, byte[] path) throws IOException {
        ManifestEntry.Type type = SPECIAL_TYPES.get(node.path("type").asText());
        if (type == null) {
            sink.skipped(path, "the restic node type " + node.path("type") + " is not supported");
        } else if (!tryEmitHardLink(node, path)) { // restic records no link count for a FIFO
            ForeignXattrs xattrs = new ForeignXattrs(path, sink);
            for (JsonNode xattr : storedNode().path("extended_attributes")) {
                xattrs.add(
                        ResticTrees.utf8(xattr.path("name").asText()),
                        Base64.getDecoder().decode(xattr.path("value").asText("")));
            }
            sink.special(
                    path,
                    type,
                    attributes(node, xattrs.values()),
                    new byte[0],
                    storedNode().path("device").asLong());
        }
    }

    /** Emits the entry as a hard link if its inode was seen before, and returns whether it did. */
    private boolean tryEmitHardLink(JsonNode node, byte[] path) throws IOException {
        long inode = (node.has("inode") ? node : storedNode()).path("inode").asLong();
        // Include the mtime, since an inode may be changed or reused during a backup.
        String key = node.path("device_id").asText() + " " + inode + " "
                + node.path("mtime").asText();
        byte[] existing = inode == 0 ? null : pathsByInode.putIfAbsent(key, path);
        if (existing != null) {
            sink.hardLink(path, existing);
        }
        return existing != null;
    }

    /** Returns the current entry's node from restic's tree blob. */
    private JsonNode storedNode() throws IOException {
        JsonNode node = MissingNode.getInstance();
        for (ResticFolder folder : parents) {
            if (folder.nodes == null) {
                folder.nodes = trees.nodes(node.path("subtree").asText(rootTree));
            }
            node = folder.nodes.required(folder.index);
        }
        return node;
    }

    private static FileAttributes attributes(JsonNode node, SortedMap<String, byte[]> xattrs) {
        // Go has setuid, setgid and sticky in bits 23, 22 and 20.
        int mode = (int) node.path("mode").asLong();
        Instant modified = Instant.parse(node.path("mtime").asText());
        return new FileAttributes(
                (mode & 0777) | ((mode >> 12) & 06000) | ((mode >> 11) & 01000),
                (int) node.path("uid").asLong(),
                (int) node.path("gid").asLong(),
                node.path("user").asText(),
                node.path("group").asText(),
                new Timestamp(modified.getEpochSecond(), modified.getNano()),
                0,
                xattrs);
    }
}
