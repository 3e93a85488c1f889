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
    private static final int EXIT_CANNOT_EXECUTE = 126;

    private static final boolean IS_ARM = System.getProperty("os.arch", "").equals("aarch64");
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
    private static final int[] RIGHTS_BY_ABI = {13, 14, 15, 15, 16};

    private final Arena arena = Arena.global();
    private final MemorySegment errnoState = arena.allocate(Linker.Option.captureStateLayout());

    /** Calls any C function with integer arguments. Surplus arguments are harmless on the supported platforms. */
    private final MethodHandle downcall = Linker.nativeLinker()
            .downcallHandle(
                    FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
                    Linker.Option.firstVariadicArg(1),
                    Linker.Option.captureCallState("errno"));

    private SandboxMain() {}

    /** Expects the encoded sandbox from {@link ProgramSandbox#wrap}. Never returns. */
    public static void main(String[] args) {
        try {
            new SandboxMain().confineAndExec(ProgramSandbox.parse(args[0]));
        } catch (IOException e) {
            System.err.println("The program was not run: " + e.getMessage());
        }
        Runtime.getRuntime().halt(EXIT_CANNOT_EXECUTE);
    }

    /** Confines the calling thread, then execs the program from it. The restrictions apply to this thread only. */
    private void confineAndExec(ProgramSandbox sandbox) throws IOException {
        int landlockAbi = call("syscall", 444, 0, 0, 1);
        if (landlockAbi < 1) {
            throw new IOException(
                    "this kernel has no Landlock to confine it; that takes Linux 5.13, with landlock among its lsm");
        }
        int rulesetFd = createRuleset(sandbox, landlockAbi);
        long[] argv = LongStream.concat(sandbox.command().stream().mapToLong(this::allocateString), LongStream.of(0))
                .toArray();
        requireSuccess("no new privileges", call("prctl", 38, 1));
        dropCapabilities(sandbox);
        installSeccompFilter(sandbox, landlockAbi);
        requireSuccess("signals", call("sigprocmask", 2, allocateLongs(new long[16])));
        requireSuccess("close_range", call("syscall", 436, 3, 0xFFFFFFFFL, 4)); // close on exec
        requireSuccess("Landlock", call("syscall", 446, rulesetFd));
        lowerRlimit(4, 0); // core dumps
        lowerRlimit(7, sandbox.maxOpenFiles());
        lowerRlimit(2, sandbox.memoryBytes());
        requireSuccess(sandbox.command().getFirst(), call("execv", argv[0], allocateLongs(argv)));
    }

    private int createRuleset(ProgramSandbox sandbox, int version) throws IOException {
        long all = (1L << RIGHTS_BY_ABI[Math.min(version, RIGHTS_BY_ABI.length) - 1]) - 1;
        long signalsAndSockets = version >= 6 ? 3 : 0;
        int rulesetFd = requireSuccess("Landlock", call("syscall", 444, allocateLongs(all, 0, signalsAndSockets), 24));
        long read = EXECUTE | READ_FILE | READ_DIR;
        long write = all & ~MAKE_DEVICES & ~IOCTL_DEVICE;
        for (String path : sandbox.readablePaths()) {
            allowPath(rulesetFd, path, read, false);
        }
        for (String path : sandbox.writablePaths()) {
            allowPath(rulesetFd, path, write, false);
        }
        if (!sandbox.location().isEmpty()) {
            allowPath(rulesetFd, sandbox.location(), sandbox.locationWritable() ? write : read, true);
        }
        return rulesetFd;
    }

    /** @param strict requires that the path exists and passes through no symlink, which a user could have planted */
    private void allowPath(int rulesetFd, String path, long rights, boolean strict) throws IOException {
        long how = allocateLongs(010000000 | 02000000, 0, strict ? 4 : 0); // O_PATH, O_CLOEXEC; NO_SYMLINKS
        int open = call("syscall", 437, -100, allocateString(path), how, 24); // openat2
        if (open < 0 && !strict) {
            return;
        }
        if (open == -ENOENT || open == -ELOOP) {
            throw new IOException(
                    path + (open == -ELOOP ? " leads through a symlink; name the real path" : " is not there"));
        }
        int added = call("syscall", 445, rulesetFd, 1, allocateLongs(rights, requireSuccess(path, open)));
        if (added == -EINVAL) {
            long ofFiles = rights & (EXECUTE | WRITE_FILE | READ_FILE | TRUNCATE);
            added = call("syscall", 445, rulesetFd, 1, allocateLongs(ofFiles, open));
        }
        requireSuccess(path, added);
    }

    /** With no_new_privs set, not even root regains the dropped capabilities at exec. */
    private void dropCapabilities(ProgramSandbox sandbox) throws IOException {
        int keep = 1 << 2; // DAC_READ_SEARCH
        if (sandbox.locationWritable()) {
            keep |= 1 << 1; // DAC_OVERRIDE
        }
        if (sandbox.canSetOwners()) {
            keep |= 1 | 1 << 3 | 1 << 4; // CHOWN, FOWNER, FSETID
        }
        long header = allocateLongs(0x20080522);
        MemorySegment sets = arena.allocate(JAVA_INT, 6);
        requireSuccess("capget", call("capget", header, sets.address()));
        for (int i = 0; i < 6; i++) {
            sets.setAtIndex(JAVA_INT, i, i < 3 ? sets.getAtIndex(JAVA_INT, i) & keep : 0);
        }
        requireSuccess("capset", call("capset", header, sets.address()));
    }

    private static List<Integer> forbiddenSyscalls(ProgramSandbox sandbox, int landlockAbi) {
        // io_uring (which bypasses this filter), the kernel keyring, and open_by_handle_at
        List<Integer> calls =
                new ArrayList<>(IS_ARM ? List.of(425, 217, 218, 219, 265) : List.of(425, 248, 249, 250, 304));
        if (landlockAbi < 3) {
            calls.add(IS_ARM ? 45 : 76); // truncate
        }
        if (!sandbox.networkAllowed()) {
            calls.add(IS_ARM ? 198 : 41); // socket
        }
        if (!sandbox.canSetOwners()) { // chmod, chown, setxattr and removexattr, in all their forms
            calls.addAll(List.of(452, 463, 466, 469));
            calls.addAll(
                    IS_ARM
                            ? List.of(52, 53, 54, 55, 5, 6, 7, 14, 15, 16)
                            : List.of(90, 91, 92, 93, 94, 260, 268, 188, 189, 190, 197, 198, 199));
        }
        return calls;
    }

    private void installSeccompFilter(ProgramSandbox sandbox, int landlockAbi) throws IOException {
        long refuse = bpfInstruction(0x06, 0, 0, 0x50001); // return EPERM
        LongStream.Builder program = LongStream.builder()
                .add(bpfInstruction(0x20, 0, 0, 4)) // load the architecture
                .add(bpfInstruction(0x15, 1, 0, IS_ARM ? 0xC00000B7L : 0xC000003EL))
                .add(refuse)
                .add(bpfInstruction(0x20, 0, 0, 0)) // load the call's number
                .add(bpfInstruction(0x35, 0, 1, 0x40000000)) // reject the x32 ABI
                .add(refuse);
        for (int call : forbiddenSyscalls(sandbox, landlockAbi)) {
            program.add(bpfInstruction(0x15, 0, 1, call)).add(refuse);
        }
        long[] filter =
                program.add(bpfInstruction(0x06, 0, 0, 0x7fff0000)).build().toArray();
        requireSuccess("seccomp", call("prctl", 22, 2, allocateLongs(filter.length, allocateLongs(filter))));
    }

    /** A {@code sock_filter}, little-endian. */
    private static long bpfInstruction(long code, long ifTrue, long ifFalse, long value) {
        return code | ifTrue << 16 | ifFalse << 24 | value << 32;
    }

    /** Lowers an rlimit to {@code max}, unless it is already lower. */
    private void lowerRlimit(int resource, long max) throws IOException {
        MemorySegment now = arena.allocate(JAVA_LONG, 2);
        requireSuccess("getrlimit", call("getrlimit", resource, now.address()));
        long hard = now.getAtIndex(JAVA_LONG, 1);
        long next = hard < 0 ? max : Math.min(hard, max);
        requireSuccess("setrlimit", call("setrlimit", resource, allocateLongs(next, next)));
    }

    private long allocateString(String text) {
        return arena.allocateFrom(text).address();
    }

    private long allocateLongs(long... values) {
        return arena.allocateFrom(JAVA_LONG, values).address();
    }

    /** Calls a libc function and returns its result, or the negated {@code errno} on failure. */
    private int call(String name, long... arguments) {
        MemorySegment address = Linker.nativeLinker().defaultLookup().findOrThrow(name);
        long[] a = Arrays.copyOf(arguments, 5);
        try {
            int result = (int) downcall.invokeExact(address, errnoState, a[0], a[1], a[2], a[3], a[4]);
            return result < 0 ? -errnoState.get(JAVA_INT, 0) : result;
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    private static int requireSuccess(String operation, int result) throws IOException {
        if (result < 0) {
            throw new IOException(operation + ": errno " + -result);
        }
        return result;
    }
}
