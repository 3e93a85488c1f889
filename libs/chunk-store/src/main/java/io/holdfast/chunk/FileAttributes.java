package io.holdfast.chunk;

import io.holdfast.standard.FormatException;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The metadata of a backed-up file. Takes ownership of the arrays, which must not be modified.
 *
 * @param mode the 12 permission bits
 * @param uid unsigned 32 bits
 * @param gid unsigned 32 bits
 * @param user name of the uid at the source, or empty
 * @param group name of the gid at the source, or empty
 * @param modified when its content was last changed
 * @param flags what {@code chattr} sets, of {@link #SETTABLE_FLAGS}; 0 but for files and directories
 * @param xattrs extended attributes, access control lists among them, by full name, {@code
 *     user.comment}. Linux names them by bytes: each char is one, 1 to 255
 */
public record FileAttributes(
        int mode,
        int uid,
        int gid,
        String user,
        String group,
        Timestamp modified,
        int flags,
        SortedMap<String, byte[]> xattrs) {
    /** Synchronous, immutable, append-only, no dump, no access times, ... as Linux numbers them. */
    public static final int SETTABLE_FLAGS = 0x1 // s: overwrite when deleted
            | 0x2 // u: undeletable
            | 0x4 // c: compress
            | 0x8 // S: write synchronously
            | 0x10 // i: immutable
            | 0x20 // a: append only
            | 0x40 // d: no dump
            | 0x80 // A: no access times
            | 0x400 // m: do not compress
            | 0x4000 // j: journal data
            | 0x8000 // t: no tail merging
            | 0x10000 // D: synchronous directory
            | 0x20000 // T: top of a hierarchy
            | 0x800000; // C: no copy on write

    /** Among {@link #xattrs}, but none of the file's: the names of the users and groups in its ACLs. See FRAMES.md. */
    public static final String ACL_NAMES = "holdfast.acl_names";

    /** Longest name of an extended attribute in Linux. */
    public static final int MAX_XATTR_NAME = 255;

    /** Longest value of an extended attribute in Linux. */
    public static final int MAX_XATTR_BYTES = 1 << 16;

    public FileAttributes {
        xattrs = xattrs.isEmpty()
                ? Collections.emptySortedMap()
                : Collections.unmodifiableSortedMap(new TreeMap<>(xattrs));
        require("mode", mode, (mode & ~07777) == 0, "12 bits, without the type");
        require("flags", flags, (flags & ~SETTABLE_FLAGS) == 0, "flags that can be set");
        xattrs.forEach((name, value) -> {
            require(
                    "extended attribute",
                    name,
                    !name.isEmpty()
                            && name.length() <= MAX_XATTR_NAME
                            && name.chars().allMatch(c -> c > 0 && c <= 0xff),
                    "a name of 1 to 255 bytes");
            require(
                    "extended attribute",
                    name,
                    value.length <= MAX_XATTR_BYTES,
                    "at most 65,536 bytes, not " + value.length);
        });
    }

    private static void require(String what, Object value, boolean valid, String expected) {
        if (!valid) {
            throw new FormatException(what, value.toString(), expected);
        }
    }

    /** By content: values of extended attributes are compared byte by byte. */
    @Override
    public boolean equals(Object other) {
        return other instanceof FileAttributes that
                && mode == that.mode
                && uid == that.uid
                && gid == that.gid
                && user.equals(that.user)
                && group.equals(that.group)
                && modified.equals(that.modified)
                && flags == that.flags
                && sameXattrs(xattrs, that.xattrs);
    }

    private static boolean sameXattrs(SortedMap<String, byte[]> some, SortedMap<String, byte[]> others) {
        if (some.size() != others.size()) {
            return false;
        }
        Iterator<Map.Entry<String, byte[]>> rest = others.entrySet().iterator();
        for (Map.Entry<String, byte[]> entry : some.entrySet()) {
            Map.Entry<String, byte[]> other = rest.next();
            if (!entry.getKey().equals(other.getKey()) || !Arrays.equals(entry.getValue(), other.getValue())) {
                return false;
            }
        }
        return true;
    }

    @Override
    public int hashCode() {
        return Objects.hash(mode, uid, gid, modified, flags, xattrs.keySet());
    }
}
