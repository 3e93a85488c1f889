package io.holdfast.chaos.fault;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** The system calls for a netlink socket in another network namespace, through {@code java.lang.foreign}. 64-bit Linux only. */
final class NetlinkSyscalls {
    static final int POLLIN = 1;

    /** Nothing to read at the moment. */
    static final int EAGAIN = 11;

    /** The socket's buffer overflowed; later messages can still be read. */
    static final int ENOBUFS = 105;

    private static final int O_CLOEXEC = 02000000;
    private static final int CLONE_NEWNET = 0x40000000;
    private static final int AF_NETLINK = 16;
    private static final int SOCK_RAW = 3;
    private static final int NETLINK_NETFILTER = 12;
    private static final int SOL_SOCKET = 1;
    private static final int SO_RCVBUFFORCE = 33;
    private static final int MSG_DONTWAIT = 0x40;

    private static final Linker LINKER = Linker.nativeLinker();
    private static final MemoryLayout CALL_STATE_LAYOUT = Linker.Option.captureStateLayout();
    private static final VarHandle ERRNO = CALL_STATE_LAYOUT.varHandle(MemoryLayout.PathElement.groupElement("errno"));

    private static final MethodHandle OPEN = downcall(
            "open",
            FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
            Linker.Option.captureCallState("errno"),
            Linker.Option.firstVariadicArg(2));
    private static final MethodHandle CLOSE = errnoDowncall("close", JAVA_INT, JAVA_INT);
    private static final MethodHandle SETNS = errnoDowncall("setns", JAVA_INT, JAVA_INT, JAVA_INT);
    private static final MethodHandle SOCKET = errnoDowncall("socket", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT);
    private static final MethodHandle SETSOCKOPT =
            errnoDowncall("setsockopt", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);
    private static final MethodHandle SEND = errnoDowncall("send", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT);
    private static final MethodHandle RECV = errnoDowncall("recv", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT);
    private static final MethodHandle PPOLL = errnoDowncall("ppoll", JAVA_INT, ADDRESS, JAVA_LONG, ADDRESS, ADDRESS);
    private static final MethodHandle STRERROR = downcall("strerror", FunctionDescriptor.of(ADDRESS, JAVA_INT));

    private NetlinkSyscalls() {}

    private static MethodHandle errnoDowncall(String name, MemoryLayout result, MemoryLayout... args) {
        return downcall(name, FunctionDescriptor.of(result, args), Linker.Option.captureCallState("errno"));
    }

    @SuppressWarnings("restricted") // the JDK has no other API for these calls
    private static MethodHandle downcall(String name, FunctionDescriptor type, Linker.Option... options) {
        return LINKER.downcallHandle(LINKER.defaultLookup().findOrThrow(name), type, options);
    }

    /** A failed system call. */
    static final class Refused extends IOException {
        private static final long serialVersionUID = 1;
        private final int errno;

        Refused(String call, int errno) {
            super(call + ": " + errorMessage(errno));
            this.errno = errno;
        }

        int errno() {
            return errno;
        }
    }

    /** Returns the system's message for an error number. */
    @SuppressWarnings("restricted") // a C string does not say how long it is
    static String errorMessage(int errno) {
        try {
            return ((MemorySegment) STRERROR.invokeExact(errno))
                    .reinterpret(256)
                    .getString(0);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    /** A native call that returns -1 on failure, and leaves {@code errno} in {@code state}. */
    private interface Call {
        long invoke(MemorySegment state, Arena arena) throws Throwable;
    }

    private static long callChecked(String name, Call call) throws Refused {
        long result;
        int errno;
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment state = arena.allocate(CALL_STATE_LAYOUT);
            result = call.invoke(state, arena);
            errno = (int) ERRNO.get(state, 0L);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
        if (result < 0) {
            throw new Refused(name, errno);
        }
        return result;
    }

    /**
     * Opens a netfilter socket in another process's network namespace. It stays in that namespace, whichever thread uses it.
     *
     * @param bufferBytes the size of the receive buffer
     */
    static int netfilterSocket(long pid, int bufferBytes) throws IOException {
        // setns affects the calling thread, so use a throwaway thread.
        CompletableFuture<Integer> opened = new CompletableFuture<>();
        Thread visitor = Thread.ofPlatform()
                .name("visitor of the namespace of " + pid)
                .start(() -> {
                    try {
                        enterNamespace(pid);
                        opened.complete(openSocket(bufferBytes));
                    } catch (Throwable e) {
                        opened.completeExceptionally(e);
                    }
                });
        try {
            int socket = opened.get();
            visitor.join();
            return socket;
        } catch (ExecutionException e) {
            throw new IOException("namespace of " + pid + ": " + e.getCause(), e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new java.io.InterruptedIOException("namespace of " + pid);
        }
    }

    private static void enterNamespace(long pid) throws Refused {
        String path = "/proc/" + pid + "/ns/net";
        int namespace = (int) callChecked(
                "open " + path, (state, arena) -> (int) OPEN.invokeExact(state, arena.allocateFrom(path), O_CLOEXEC));
        try {
            callChecked("setns", (state, _) -> (int) SETNS.invokeExact(state, namespace, CLONE_NEWNET));
        } finally {
            close(namespace);
        }
    }

    private static int openSocket(int bufferBytes) throws Refused {
        int socket = (int) callChecked("socket", (state, _) ->
                (int) SOCKET.invokeExact(state, AF_NETLINK, SOCK_RAW | O_CLOEXEC, NETLINK_NETFILTER));
        try {
            callChecked("setsockopt", (state, arena) -> (int) SETSOCKOPT.invokeExact(
                    state,
                    socket,
                    SOL_SOCKET,
                    SO_RCVBUFFORCE,
                    arena.allocateFrom(JAVA_INT, bufferBytes),
                    Integer.BYTES));
            return socket;
        } catch (Refused e) {
            close(socket);
            throw e;
        }
    }

    static void close(int descriptor) {
        try (Arena arena = Arena.ofConfined()) {
            var _ = (int) CLOSE.invokeExact(arena.allocate(CALL_STATE_LAYOUT), descriptor);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    static void send(int socket, MemorySegment message) throws Refused {
        callChecked("send", (state, _) -> (long) SEND.invokeExact(state, socket, message, message.byteSize(), 0));
    }

    /** Reads without blocking, and returns the number of bytes read. */
    static int receive(int socket, MemorySegment into) throws Refused {
        return (int) callChecked(
                "recv", (state, _) -> (long) RECV.invokeExact(state, socket, into, into.byteSize(), MSG_DONTWAIT));
    }

    /**
     * Waits until one of the sockets is readable.
     *
     * @param pollFds an array of {@code struct pollfd}
     */
    static void poll(MemorySegment pollFds, long timeoutNanos) throws Refused {
        callChecked("ppoll", (state, arena) -> (int) PPOLL.invokeExact(
                state,
                pollFds,
                pollFds.byteSize() / Long.BYTES,
                arena.allocateFrom(JAVA_LONG, timeoutNanos / 1_000_000_000, timeoutNanos % 1_000_000_000),
                MemorySegment.NULL));
    }
}
