package io.holdfast.agent.files;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.OptionalInt;

/**
 * The users and groups of this system, as the C library finds them: in {@code /etc}, or in a directory service. The
 * JDK can look a name up, but does not expose its id. Thread-safe.
 */
final class SystemAccounts {
    static final SystemAccounts USERS = new SystemAccounts("user", "getpwnam_r");
    static final SystemAccounts GROUPS = new SystemAccounts("group", "getgrnam_r");

    /** Large enough for a {@code struct passwd} or a {@code struct group}. */
    private static final int ENTRY_BYTES = 64;

    /** In both structs, the id follows two pointers. */
    private static final int ID_OFFSET = 16;

    /** Large, because a group's entry lists all its members. */
    private static final long MAX_BUFFER_BYTES = 16 << 20;

    private final String kind;
    private final String function;
    private final MethodHandle lookup;

    private SystemAccounts(String kind, String function) {
        this.kind = kind;
        this.function = function;
        this.lookup =
                Posix.handle(function, JAVA_INT, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG, ADDRESS);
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
    OptionalInt findId(String name) throws Posix.Failure {
        for (long bytes = 4096; ; bytes *= 4) {
            int error;
            try (Arena arena = Arena.ofConfined()) {
                MemorySegment entry = arena.allocate(ENTRY_BYTES, Long.BYTES);
                MemorySegment found = arena.allocate(ADDRESS);
                error =
                        (int)
                                lookup.invokeExact(
                                        arena.allocate(Posix.CALL_STATE_LAYOUT),
                                        arena.allocateFrom(name),
                                        entry,
                                        arena.allocate(bytes, Long.BYTES),
                                        bytes,
                                        found);
                if (error == 0 && found.get(ADDRESS, 0).address() != 0) {
                    return OptionalInt.of(entry.get(JAVA_INT, ID_OFFSET));
                }
            } catch (Throwable e) {
                throw new AssertionError(e);
            }
            if (error == 0 || error == Posix.ENOENT) {
                return OptionalInt.empty();
            }
            if (error != Posix.ERANGE || bytes >= MAX_BUFFER_BYTES) {
                throw new Posix.Failure(function, RestoreFolderManager.utf8(name), error);
            }
        }
    }
}
