package io.holdfast.agent.files;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.Optional;
import java.util.function.Function;

/**
 * The users and groups of this system, as the C library finds them: in {@code /etc}, or in a directory service. The
 * JDK can look a name up, but does not expose its id. Thread-safe.
 */
final class SystemAccounts {
    static final SystemAccounts USERS = new SystemAccounts("user", "getpwnam_r", "getpwuid_r");
    static final SystemAccounts GROUPS = new SystemAccounts("group", "getgrnam_r", "getgrgid_r");

    /** Large enough for a {@code struct passwd} or a {@code struct group}. */
    private static final int ENTRY_BYTES = 64;

    /** In both structs, the id follows two pointers. */
    private static final int ID_OFFSET = 16;

    /** Large, because a group's entry lists all its members. */
    private static final long MAX_BUFFER_BYTES = 16 << 20;

    private final String kind;
    private final MethodHandle byName;
    private final MethodHandle byId;

    /** One of the C library's reentrant lookups, with its key bound. Returns the error number. */
    private interface Lookup {
        int call(Arena arena, MemorySegment entry, MemorySegment buffer, MemorySegment found) throws Throwable;
    }

    private SystemAccounts(String kind, String nameFunction, String idFunction) {
        this.kind = kind;
        this.byName = Posix.handle(nameFunction, JAVA_INT, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG, ADDRESS);
        this.byId = Posix.handle(idFunction, JAVA_INT, JAVA_INT, ADDRESS, ADDRESS, JAVA_LONG, ADDRESS);
    }

    /** {@code user} or {@code group}. */
    String kind() {
        return kind;
    }

    /**
     * Returns the uid or gid of a name; empty if it is unknown.
     *
     * @param name must not contain NUL
     * @throws Posix.Failure if the lookup fails
     */
    Optional<Integer> findId(String name) throws Posix.Failure {
        return find(
                name,
                (arena, entry, buffer, found) -> (int) byName.invokeExact(
                        arena.allocate(Posix.CALL_STATE_LAYOUT),
                        arena.allocateFrom(name),
                        entry,
                        buffer,
                        buffer.byteSize(),
                        found),
                entry -> entry.get(JAVA_INT, ID_OFFSET));
    }

    /** Returns the name of a uid or gid; empty if it has none. */
    @SuppressWarnings("restricted") // both structs begin with a pointer to the name
    Optional<String> findName(int id) throws Posix.Failure {
        return find(
                Integer.toUnsignedString(id),
                (arena, entry, buffer, found) -> (int) byId.invokeExact(
                        arena.allocate(Posix.CALL_STATE_LAYOUT), id, entry, buffer, buffer.byteSize(), found),
                entry -> entry.get(ADDRESS, 0).reinterpret(MAX_BUFFER_BYTES).getString(0));
    }

    private <T> Optional<T> find(String key, Lookup lookup, Function<MemorySegment, T> field) throws Posix.Failure {
        for (long bytes = 4096; ; bytes *= 4) {
            int error;
            try (Arena arena = Arena.ofConfined()) {
                MemorySegment entry = arena.allocate(ENTRY_BYTES, Long.BYTES);
                MemorySegment found = arena.allocate(ADDRESS);
                error = lookup.call(arena, entry, arena.allocate(bytes, Long.BYTES), found);
                if (error == 0 && found.get(ADDRESS, 0).address() != 0) {
                    return Optional.of(field.apply(entry));
                }
            } catch (Throwable e) {
                throw new AssertionError(e);
            }
            if (error == 0 || error == Posix.ENOENT) {
                return Optional.empty();
            }
            if (error != Posix.ERANGE || bytes >= MAX_BUFFER_BYTES) {
                throw new Posix.Failure("look up " + kind, RestoreFolderManager.utf8(key), error);
            }
        }
    }
}
