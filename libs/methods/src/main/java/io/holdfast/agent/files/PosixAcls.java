package io.holdfast.agent.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.cache.CacheBuilder;
import io.holdfast.chunk.FileAttributes;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Stores the names of the users and groups in a file's POSIX ACLs, and maps their numbers by those names. Thread-safe. */
final class PosixAcls {
    private static final List<String> XATTRS = List.of(FileScanner.ACCESS_ACL, FileScanner.DEFAULT_ACL);
    private static final int HEADER_BYTES = 4;
    private static final int ENTRY_BYTES = 8;
    private static final short USER_TAG = 0x02;
    private static final short GROUP_TAG = 0x08;

    /** By {@link Entry#key}; empty for a number without a name. */
    private final Map<String, String> names = CacheBuilder.newBuilder()
            .maximumSize(OwnerMapper.MAX_NAMES)
            .<String, String>build()
            .asMap();

    /** Gives an account's number on this system; empty if its entries are to be left out. */
    interface Mapping {
        Optional<Integer> localId(SystemAccounts accounts, String name, int number);
    }

    private record Entry(short tag, short rights, int id) {
        boolean isNamed() {
            return tag == USER_TAG || tag == GROUP_TAG;
        }

        SystemAccounts accounts() {
            return tag == USER_TAG ? SystemAccounts.USERS : SystemAccounts.GROUPS;
        }

        String key() {
            return accounts().kind() + ":" + Integer.toUnsignedString(id);
        }
    }

    /** Returns a file's extended attributes, with {@link FileAttributes#ACL_NAMES} if there are any names. */
    SortedMap<String, byte[]> withNames(SortedMap<String, byte[]> xattrs) {
        if (xattrs.isEmpty()) {
            return xattrs;
        }
        byte[] lines = XATTRS.stream()
                .flatMap(acl -> parse(xattrs.getOrDefault(acl, new byte[0])).stream())
                .filter(entry -> entry.isNamed() && !nameOf(entry).isEmpty())
                .map(entry -> entry.key() + "=" + nameOf(entry) + "\n")
                .distinct()
                .collect(Collectors.joining())
                .getBytes(UTF_8);
        if (lines.length == 0 || lines.length > FileAttributes.MAX_XATTR_BYTES) {
            return xattrs;
        }
        SortedMap<String, byte[]> all = new TreeMap<>(xattrs);
        all.put(FileAttributes.ACL_NAMES, lines);
        return all;
    }

    private String nameOf(Entry entry) {
        return names.computeIfAbsent(entry.key(), _ -> {
            try {
                return entry.accounts().findName(entry.id()).orElse("");
            } catch (Posix.Failure _) {
                return ""; // stored by number alone, like an owner
            }
        });
    }

    /** Returns the extended attributes that a restored file gets. */
    static SortedMap<String, byte[]> mapped(SortedMap<String, byte[]> stored, Mapping mapping) {
        byte[] lines = stored.get(FileAttributes.ACL_NAMES);
        if (lines == null) {
            return stored;
        }
        Map<String, String> namesByKey = new HashMap<>();
        new String(lines, UTF_8)
                .lines()
                .map(line -> line.split("=", 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair -> namesByKey.put(pair[0], pair[1]));
        SortedMap<String, byte[]> xattrs = new TreeMap<>(stored);
        xattrs.remove(FileAttributes.ACL_NAMES);
        XATTRS.forEach(name -> xattrs.computeIfPresent(name, (_, acl) -> mapped(acl, namesByKey, mapping)));
        return xattrs;
    }

    private static byte[] mapped(byte[] acl, Map<String, String> namesByKey, Mapping mapping) {
        List<Entry> entries = new ArrayList<>();
        for (Entry entry : parse(acl)) {
            String name = entry.isNamed() ? namesByKey.get(entry.key()) : null;
            (name == null ? Optional.of(entry.id()) : mapping.localId(entry.accounts(), name, entry.id()))
                    .ifPresent(id -> entries.add(new Entry(entry.tag(), entry.rights(), id)));
        }
        if (entries.equals(parse(acl))) {
            return acl;
        }
        entries.sort(Comparator.comparingInt(Entry::tag).thenComparing(Entry::id, Integer::compareUnsigned));
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + entries.size() * ENTRY_BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(acl, 0, HEADER_BYTES);
        entries.forEach(
                entry -> out.putShort(entry.tag()).putShort(entry.rights()).putInt(entry.id()));
        return out.array();
    }

    private static List<Entry> parse(byte[] acl) {
        ByteBuffer in = ByteBuffer.wrap(acl).order(ByteOrder.LITTLE_ENDIAN);
        List<Entry> entries = new ArrayList<>();
        for (int at = HEADER_BYTES; at + ENTRY_BYTES <= acl.length; at += ENTRY_BYTES) {
            entries.add(new Entry(in.getShort(at), in.getShort(at + 2), in.getInt(at + 4)));
        }
        return entries;
    }
}
