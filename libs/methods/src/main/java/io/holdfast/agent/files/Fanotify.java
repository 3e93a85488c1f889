package io.holdfast.agent.files;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The changes of one whole file system, by {@code fanotify(7)}. Needs Linux 5.9 and root. Not thread-safe. */
final class Fanotify implements AutoCloseable {

    /** {@code FAN_CLOEXEC | FAN_NONBLOCK | FAN_REPORT_DFID_NAME} */
    private static final int INIT_FLAGS = 0x1 | 0x2 | 0xc00;

    /** {@code FAN_MARK_ADD | FAN_MARK_FILESYSTEM} */
    private static final int MARK_FLAGS = 0x1 | 0x100;

    /** {@code FAN_MOVED_FROM | FAN_DELETE} */
    private static final long REMOVALS = 0x40 | 0x200;

    /** {@code FAN_MODIFY | FAN_ATTRIB | FAN_CLOSE_WRITE | FAN_MOVED_TO | FAN_CREATE | FAN_ONDIR} */
    private static final long OTHER_EVENTS = 0x2 | 0x4 | 0x8 | 0x80 | 0x100 | 0x40000000;

    private static final long OVERFLOW = 0x4000;
    private static final long FIONREAD = 0x541B;
    private static final int ESTALE = 116;

    /** A {@code struct file_handle} follows the event's metadata, a header and the file system's id. */
    private static final int HANDLE_OFFSET = 24 + 4 + 8;

    private static final int BUFFER_BYTES = 256 << 10;

    /** More than the kernel's queue holds, so that a busy file system cannot keep a reader for good. */
    private static final int MAX_READS = 32;

    private static final MethodHandle INIT = Posix.handle("fanotify_init", JAVA_INT, JAVA_INT, JAVA_INT);
    private static final MethodHandle MARK =
            Posix.handle("fanotify_mark", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_INT, ADDRESS);
    private static final MethodHandle READ = Posix.handle("read", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG);
    private static final MethodHandle OPEN_BY_HANDLE =
            Posix.handle("open_by_handle_at", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);

    /** Receives events. Paths have one char for each byte. */
    interface Sink {
        /** @param name in the folder with that absolute path; {@code .} for the folder itself */
        void onChange(String folder, String name, boolean isRemoval);
    }

    private final byte[] mount;
    private final int fd;
    private final MemorySegment buffer = Arena.ofAuto().allocate(BUFFER_BYTES, 8);

    /** @param mount a folder; events get the paths that they have in its mount */
    Fanotify(byte[] mount) throws IOException {
        this.mount = mount;
        this.fd = (int) Posix.call(
                "fanotify_init", mount, (_, state) -> (int) INIT.invokeExact(state, INIT_FLAGS, Posix.O_RDONLY));
        try {
            Posix.call("fanotify_mark", mount, (arena, state) -> (int) MARK.invokeExact(
                    state, fd, MARK_FLAGS, REMOVALS | OTHER_EVENTS, Posix.AT_FDCWD, Posix.cString(arena, mount)));
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /**
     * Passes on the events that are queued.
     *
     * @throws IOException if some are lost
     */
    void drain(Sink sink) throws IOException {
        ByteBuffer events = read();
        if (!events.hasRemaining()) {
            return;
        }
        // Open only for a moment, because it keeps the file system from being unmounted.
        int mountFd = Posix.openat(Posix.AT_FDCWD, mount, Posix.O_RDONLY | Posix.O_DIRECTORY, 0);
        try {
            Map<ByteBuffer, Optional<String>> folders = new HashMap<>();
            for (int reads = 1; ; reads++) {
                boolean wasFull = events.limit() > BUFFER_BYTES / 2;
                for (int at = 0; at < events.limit(); at += events.getInt(at)) {
                    pass(events.slice(at, events.getInt(at)).order(ByteOrder.nativeOrder()), mountFd, folders, sink);
                }
                if (!wasFull || reads == MAX_READS) {
                    return;
                }
                events = read();
            }
        } finally {
            Posix.close(mountFd);
        }
    }

    private ByteBuffer read() throws IOException {
        // An empty queue would fail the read, and twenty exceptions a second are a fifth of an idle agent's work.
        if (Posix.ioctl(fd, FIONREAD, 0, mount) == 0) {
            return ByteBuffer.allocate(0);
        }
        long bytes = Posix.call(
                "read", mount, (_, state) -> (long) READ.invokeExact(state, fd, buffer, (long) BUFFER_BYTES));
        return ByteBuffer.wrap(buffer.asSlice(0, bytes).toArray(JAVA_BYTE)).order(ByteOrder.nativeOrder());
    }

    private void pass(ByteBuffer event, int mountFd, Map<ByteBuffer, Optional<String>> folders, Sink sink)
            throws IOException {
        long mask = event.getLong(8);
        if ((mask & OVERFLOW) != 0) {
            throw new IOException("the kernel's queue of changes has overflowed");
        }
        if (event.limit() < HANDLE_OFFSET + 8) {
            return; // of a file without a name
        }
        ByteBuffer handle = event.slice(HANDLE_OFFSET, 8 + event.getInt(HANDLE_OFFSET));
        Optional<String> folder = folders.get(handle);
        if (folder == null) {
            folder = resolve(handle, mountFd);
            folders.put(handle, folder);
        }
        StringBuilder name = new StringBuilder();
        for (int at = HANDLE_OFFSET + handle.limit(); at < event.limit() && event.get(at) != 0; at++) {
            name.append((char) Byte.toUnsignedInt(event.get(at)));
        }
        folder.ifPresent(path -> sink.onChange(path, name.isEmpty() ? "." : name.toString(), (mask & REMOVALS) != 0));
    }

    /** Empty for a folder that is gone, which its parent's event tells. */
    private Optional<String> resolve(ByteBuffer handle, int mountFd) throws IOException {
        int folder;
        try {
            folder = (int) Posix.call("open_by_handle_at", mount, (arena, state) -> (int) OPEN_BY_HANDLE.invokeExact(
                    state,
                    mountFd,
                    arena.allocate(handle.limit(), 8).copyFrom(MemorySegment.ofBuffer(handle)),
                    Posix.O_PATH | Posix.O_CLOEXEC));
        } catch (Posix.Failure e) {
            if (e.errno() != ESTALE && !e.isGone()) {
                throw e;
            }
            return Optional.empty();
        }
        try {
            return Optional.of(new String(
                    Posix.readlinkat(Posix.AT_FDCWD, ("/proc/self/fd/" + folder).getBytes(ISO_8859_1)), ISO_8859_1));
        } finally {
            Posix.close(folder);
        }
    }

    @Override
    public void close() {
        Posix.close(fd);
    }
}
