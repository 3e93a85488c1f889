package io.holdfast.agent.push;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

/**
 * A launcher that enters a {@link ProgramSandbox} and then execs the sandboxed command. Child processes cannot escape. Needs no
 * privileges or namespaces, so it works under the agent's systemd unit. Requires Landlock (Linux 5.13), and runs nothing without
 * it.
 *
 * <table>
 * <caption>Confinement mechanisms</caption>
 * <tr><td>Landlock</td><td>files; from Linux 6.12 on also signals to others</td></tr>
 * <tr><td>capabilities</td><td>all dropped, except to read or write other users' files</td></tr>
 * <tr><td>seccomp</td><td>sockets, modes and owners, which Landlock does not know</td></tr>
 * <tr><td>rlimits</td><td>memory, open files, no core dump</td></tr>
 * </table>
 */
@SuppressWarnings("restricted") // calls the C library
public final class SandboxMain {
    /** The exit code of a shell that cannot execute a program. */
    private static final int NOT_RUN = 126;

    private static final boolean ARM = System.getProperty("os.arch", "").equals("aarch64");
    private static final int ENOENT = 2;
    private static final int EINVAL = 22;
    private static final int ELOOP = 40;

    private static final long EXECUTE = 1;
    private static final long WRITE_FILE = 1 << 1;
    private static final long READ_FILE = 1 << 2;
    private static final long READ_DIR = 1 << 3;
    private static final long MAKE_DEVICES = 1 << 6 | 1 << 11;
    private static final long TRUNCATE = 1 << 14;
    private static final long IOCTL_DEVICE = 1 << 15;

    /** The number of file access rights in each Landlock ABI version, starting at version 1. */
    private static final int[] RIGHTS = {13, 14, 15, 15, 16};

    private final Arena arena = Arena.global();
    private final MemorySegment state = arena.allocate(Linker.Option.captureStateLayout());

    /** Calls any C function with integer arguments. Surplus arguments are harmless on the supported platforms. */
    private final MethodHandle function =
            Linker.nativeLinker()
                    .downcallHandle(
                            FunctionDescriptor.of(
                                    JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG,
                                    JAVA_LONG),
                            Linker.Option.firstVariadicArg(1),
                            Linker.Option.captureCallState("errno"));

    private SandboxMain() {}

    /** Expects the encoded sandbox from {@link ProgramSandbox#wrap}. Never returns. */
    public static void main(String[] args) {
        try {
            new SandboxMain().become(ProgramSandbox.parse(args[0]));
        } catch (IOException e) {
            System.err.println("The program was not run: " + e.getMessage());
        }
        Runtime.getRuntime().halt(NOT_RUN);
    }

    /** Confines the calling thread, then execs the program from it. The restrictions apply to this thread only. */
    private void become(ProgramSandbox box) throws IOException {
        int landlock = call("syscall", 444, 0, 0, 1);
        if (landlock < 1) {
            throw new IOException(
                    "this kernel has no Landlock to confine it; that takes Linux 5.13, with landlock among its lsm");
        }
        int rules = rules(box, landlock);
        long[] words =
                LongStream.concat(box.command().stream().mapToLong(this::text), LongStream.of(0))
                        .toArray();
        require("no new privileges", call("prctl", 38, 1));
        dropCapabilities(box);
        filterCalls(box, landlock);
        require("signals", call("sigprocmask", 2, longs(new long[16])));
        require("close_range", call("syscall", 436, 3, 0xFFFFFFFFL, 4)); // close on exec
        require("Landlock", call("syscall", 446, rules));
        limit(4, 0); // core dumps
        limit(7, box.files());
        limit(2, box.memoryBytes());
        require(box.command().getFirst(), call("execv", words[0], longs(words)));
    }

    private int rules(ProgramSandbox box, int version) throws IOException {
        long all = (1L << RIGHTS[Math.min(version, RIGHTS.length) - 1]) - 1;
        long signalsAndSockets = version >= 6 ? 3 : 0;
        int rules = require("Landlock", call("syscall", 444, longs(all, 0, signalsAndSockets), 24));
        long read = EXECUTE | READ_FILE | READ_DIR;
        long write = all & ~MAKE_DEVICES & ~IOCTL_DEVICE;
        for (String path : box.read()) {
            allow(rules, path, read, false);
        }
        for (String path : box.write()) {
            allow(rules, path, write, false);
        }
        if (!box.location().isEmpty()) {
            allow(rules, box.location(), box.restores() ? write : read, true);
        }
        return rules;
    }

    /** @param strict requires that the path exists and passes through no symlink, which a user could have planted */
    private void allow(int rules, String path, long rights, boolean exact) throws IOException {
        long how = longs(010000000 | 02000000, 0, exact ? 4 : 0); // O_PATH, O_CLOEXEC; NO_SYMLINKS
        int open = call("syscall", 437, -100, text(path), how, 24); // openat2
        if (open < 0 && !exact) {
            return;
        }
        if (open == -ENOENT || open == -ELOOP) {
            throw new IOException(
                    path
                            + (open == -ELOOP
                                    ? " leads through a symlink; name the real path"
                                    : " is not there"));
        }
        int added = call("syscall", 445, rules, 1, longs(rights, require(path, open)));
        if (added == -EINVAL) {
            long ofFiles = rights & (EXECUTE | WRITE_FILE | READ_FILE | TRUNCATE);
            added = call("syscall", 445, rules, 1, longs(ofFiles, open));
        }
        require(path, added);
    }

    /** With no_new_privs set, not even root regains the dropped capabilities at exec. */
    private void dropCapabilities(ProgramSandbox box) throws IOException {
        int keep = 1 << 2; // DAC_READ_SEARCH
        if (box.restores()) {
            keep |= 1 << 1; // DAC_OVERRIDE
        }
        if (box.owners()) {
            keep |= 1 | 1 << 3 | 1 << 4; // CHOWN, FOWNER, FSETID
        }
        long header = longs(0x20080522);
        MemorySegment sets = arena.allocate(JAVA_INT, 6);
        require("capget", call("capget", header, sets.address()));
        for (int i = 0; i < 6; i++) {
            sets.setAtIndex(JAVA_INT, i, i < 3 ? sets.getAtIndex(JAVA_INT, i) & keep : 0);
        }
        require("capset", call("capset", header, sets.address()));
    }

    private static List<Integer> forbidden(ProgramSandbox box, int landlock) {
        // io_uring (which bypasses this filter), the kernel keyring, and open_by_handle_at
        List<Integer> calls =
                new ArrayList<>(
                        ARM ? List.of(425, 217, 218, 219, 265) : List.of(425, 248, 249, 250, 304));
        if (landlock < 3) {
            calls.add(ARM ? 45 : 76); // truncate
        }
        if (!box.network()) {
            calls.add(ARM ? 198 : 41); // socket
        }
        if (!box.owners()) { // chmod, chown, setxattr and removexattr, in all their forms
            calls.addAll(List.of(452, 463, 466, 469));
            calls.addAll(
                    ARM
                            ? List.of(52, 53, 54, 55, 5, 6, 7, 14, 15, 16)
                            : List.of(90, 91, 92, 93, 94, 260, 268, 188, 189, 190, 197, 198, 199));
        }
        return calls;
    }

    private void filterCalls(ProgramSandbox box, int landlock) throws IOException {
        long refuse = instruction(0x06, 0, 0, 0x50001); // return EPERM
        LongStream.Builder program =
                LongStream.builder()
                        .add(instruction(0x20, 0, 0, 4)) // load the architecture
                        .add(instruction(0x15, 1, 0, ARM ? 0xC00000B7L : 0xC000003EL))
                        .add(refuse)
                        .add(instruction(0x20, 0, 0, 0)) // load the call's number
                        .add(instruction(0x35, 0, 1, 0x40000000)) // reject the x32 ABI
                        .add(refuse);
        for (int call : forbidden(box, landlock)) {
            program.add(instruction(0x15, 0, 1, call)).add(refuse);
        }
        long[] filter = program.add(instruction(0x06, 0, 0, 0x7fff0000)).build().toArray();
        require("seccomp", call("prctl", 22, 2, longs(filter.length, longs(filter))));
    }

    /** A {@code sock_filter}, little-endian. */
    private static long instruction(long code, long ifTrue, long ifFalse, long value) {
        return code | ifTrue << 16 | ifFalse << 24 | value << 32;
    }

    /** Lowers an rlimit to {@code max}, unless it is already lower. */
    private void limit(int resource, long most) throws IOException {
        MemorySegment now = arena.allocate(JAVA_LONG, 2);
        require("getrlimit", call("getrlimit", resource, now.address()));
        long hard = now.getAtIndex(JAVA_LONG, 1);
        long next = hard < 0 ? most : Math.min(hard, most);
        require("setrlimit", call("setrlimit", resource, longs(next, next)));
    }

    private long text(String text) {
        return arena.allocateFrom(text).address();
    }

    private long longs(long... values) {
        return arena.allocateFrom(JAVA_LONG, values).address();
    }

    /** Calls a libc function and returns its result, or the negated {@code errno} on failure. */
    private int call(String name, long... arguments) {
        MemorySegment address = Linker.nativeLinker().defaultLookup().findOrThrow(name);
        long[] a = Arrays.copyOf(arguments, 5);
        try {
            int result = (int) function.invokeExact(address, state, a[0], a[1], a[2], a[3], a[4]);
            return result < 0 ? -state.get(JAVA_INT, 0) : result;
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    private static int require(String what, int result) throws IOException {
        if (result < 0) {
            throw new IOException(what + ": errno " + -result);
        }
        return result;
    }
}
