package io.holdfast.importers.foreign;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.primitives.Longs;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.importers.EntrySink;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Collects the extended attributes and access control lists of one entry, and reports those that cannot be kept. */
final class ForeignXattrs {
    private static final String PAX_PREFIX = "SCHILY.xattr.";
    private static final Pattern ACL_ENTRY =
            Pattern.compile("(user|group|mask|other):([^:]*):([r-][w-][x-])(?::(\\d+))?\\s*(?:#.*)?");

    private final SortedMap<String, byte[]> values = new TreeMap<>();
    private final byte[] path;
    private final EntrySink sink;
    private int allowedMode = 07777;

    private record PosixAclEntry(int tag, int permissions, long id) {}

    ForeignXattrs(byte[] path, EntrySink sink) {
        this.path = path;
        this.sink = sink;
    }

    /** Collects the attributes and ACLs in a tar entry's pax records. */
    static ForeignXattrs of(TarMember member, UnaryOperator<String> decodeName, EntrySink sink) {
        ForeignXattrs xattrs = new ForeignXattrs(member.path(), sink);
        member.fields().forEach((key, value) -> {
            if (key.startsWith(PAX_PREFIX)) {
                xattrs.add(decodeName.apply(key.substring(PAX_PREFIX.length())), value.getBytes(ISO_8859_1));
            } else if (key.equals("RHT.security.selinux")) {
                xattrs.add("security.selinux", (value + '\0').getBytes(ISO_8859_1));
            } else if (key.equals("SCHILY.fflags")
                    || key.equals("SCHILY.acl.ace")
                    || (key.startsWith("LIBARCHIVE.xattr.")
                            && !member.fields().containsKey(key.replace("LIBARCHIVE.", "SCHILY.")))) {
                sink.skipped(member.path(), "its pax record " + key + " is not supported");
            }
        });
        xattrs.addAcl("access", member.text("SCHILY.acl.access"));
        xattrs.addAcl("default", member.text("SCHILY.acl.default"));
        return xattrs;
    }

    SortedMap<String, byte[]> values() {
        return values;
    }

    /** Removes the mode bits that would grant access that a dropped ACL denied. */
    int restrictMode(int mode) {
        return mode & allowedMode;
    }

    /** Once an ACL is dropped, the group bits stop being a mask, and its named users and groups count as group or others. */
    private void restrictForDroppedAcl(List<String> acl) {
        for (String line : acl) {
            Matcher entry = ACL_ENTRY.matcher(line);
            if (!entry.matches()) {
                allowedMode &= ~077;
                continue;
            }
            int denied = ~permissions(entry) & 7;
            boolean named = !entry.group(2).isEmpty();
            allowedMode &= ~switch (entry.group(1)) {
                case "user" -> named ? (denied << 3) | denied : 0;
                case "group" -> named ? denied : denied << 3;
                case "mask" -> (denied << 3) | denied;
                default -> denied;
            };
        }
    }

    void add(String name, byte[] value) {
        if (name.isEmpty()
                || name.contains("\0")
                || name.length() > FileAttributes.MAX_XATTR_NAME
                || value.length > FileAttributes.MAX_XATTR_BYTES) {
            sink.skipped(path, "its extended attribute " + name + " is outside the limits of Linux");
        } else {
            values.put(name, value);
        }
    }

    /** Adds the {@code access} or {@code default} list, given as text, in the form that Linux stores. */
    void addAcl(String kind, String text) {
        String name = "system.posix_acl_" + kind;
        if (text.isBlank() || values.containsKey(name)) {
            return;
        }
        List<PosixAclEntry> entries = new ArrayList<>();
        List<String> lines =
                Splitter.on(CharMatcher.anyOf(",\n")).omitEmptyStrings().splitToList(text);
        for (String line : lines) {
            PosixAclEntry entry = parse(line);
            if (entry == null) {
                if (kind.equals("access")) {
                    restrictForDroppedAcl(lines);
                }
                sink.skipped(
                        path,
                        "its %s ACL is dropped, since it has an entry without a numeric id: %s".formatted(kind, line));
                return;
            }
            entries.add(entry);
        }
        if (kind.equals("access") && entries.size() <= 3) {
            return; // only repeats the mode
        }
        entries.sort(Comparator.comparingInt(PosixAclEntry::tag).thenComparingLong(PosixAclEntry::id));
        ByteBuffer acl = ByteBuffer.allocate(4 + 8 * entries.size()).order(ByteOrder.LITTLE_ENDIAN);
        acl.putInt(2); // version
        for (PosixAclEntry entry : entries) {
            acl.putShort((short) entry.tag())
                    .putShort((short) entry.permissions())
                    .putInt((int) entry.id());
        }
        add(name, acl.array());
    }

    private static @Nullable PosixAclEntry parse(String line) {
        Matcher entry = ACL_ENTRY.matcher(line);
        if (!entry.matches()) {
            return null;
        }
        boolean named = !entry.group(2).isEmpty();
        int tag = switch (entry.group(1)) {
            case "user" -> named ? 0x2 : 0x1;
            case "group" -> named ? 0x8 : 0x4;
            case "mask" -> 0x10;
            default -> 0x20;
        };

        Long id = Longs.tryParse(named ? Objects.requireNonNullElse(entry.group(4), entry.group(2)) : "-1");
        return id == null ? null : new PosixAclEntry(tag, permissions(entry), id);
    }

    private static int permissions(Matcher entry) {
        return entry.group(3).chars().reduce(0, (bits, c) -> 2 * bits + (c == '-' ? 0 : 1));
    }
}
