package io.holdfast.agent.nbd;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.BlockSink;
import io.holdfast.agent.stream.BlockSource;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;

/** One export of QEMU's Network Block Device server, at a Unix socket. One request at a time; not thread-safe. */
public final class NbdClient implements BlockSource, BlockSink, AutoCloseable {
    private static final long OPTION_MAGIC = 0x49484156454f5054L;
    private static final int FIXED_NEWSTYLE_WITHOUT_PADDING = 3;
    private static final int OPTION_GO = 7;
    private static final int OPTION_STRUCTURED_REPLY = 8;
    private static final int OPTION_SET_META_CONTEXT = 10;
    private static final int OPTION_ACK = 1;

    private static final int REQUEST_MAGIC = 0x25609513;
    private static final int CMD_READ = 0;
    private static final int CMD_WRITE = 1;
    private static final int CMD_DISCONNECT = 2;
    private static final int CMD_FLUSH = 3;
    private static final int CMD_BLOCK_STATUS = 7;

    private static final int SIMPLE_MAGIC = 0x67446698;
    private static final int STRUCTURED_MAGIC = 0x668e33ef;
    private static final int CHUNK_NONE = 0;
    private static final int CHUNK_DATA = 1;
    private static final int CHUNK_ERROR = 1 << 15;
    private static final int MAX_REPLY_BYTES = 16 << 20;

    private static final String ALLOCATION_CONTEXT = "base:allocation";
    private static final int READS_AS_ZEROS = 2;
    private static final int DIRTY = 1;
    private static final int MAX_STATUS_RANGE_BYTES = 1 << 30;

    private final SocketChannel channel;
    private final DataInputStream in;
    private final String name;
    private final Map<String, Integer> contextIds = new HashMap<>();
    private final Extents dataExtents = new Extents(ALLOCATION_CONTEXT, flags -> (flags & READS_AS_ZEROS) == 0);
    private final Extents dirtyExtents;
    private long size;

    private NbdClient(SocketChannel channel, String name, String dirtyContext) {
        this.channel = channel;
        this.in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel)));
        this.name = name;
        this.dirtyExtents = new Extents(dirtyContext, flags -> (flags & DIRTY) != 0);
    }

    /**
     * @param name the disk's name in error messages
     * @param bitmap the exported dirty bitmap; without it, or if the server lacks it, every block may have changed
     */
    public static NbdClient connect(Path socket, String export, String name, Optional<String> bitmap)
            throws IOException {
        Optional<String> dirty = bitmap.map("qemu:dirty-bitmap:"::concat);
        NbdClient client =
                new NbdClient(SocketChannel.open(UnixDomainSocketAddress.of(socket)), name, dirty.orElse(""));
        try {
            client.negotiate(
                    export, dirty.map(d -> List.of(ALLOCATION_CONTEXT, d)).orElse(List.of(ALLOCATION_CONTEXT)));
            return client;
        } catch (IOException e) {
            client.channel.close();
            throw e;
        }
    }

    private void negotiate(String export, List<String> wantedContexts) throws IOException {
        in.readLong();
        if (in.readLong() != OPTION_MAGIC) {
            throw failure("its server does not speak NBD");
        }
        in.readShort();
        send(ByteBuffer.allocate(4).putInt(FIXED_NEWSTYLE_WITHOUT_PADDING).flip());
        sendOption(OPTION_STRUCTURED_REPLY, ByteBuffer.allocate(0));
        ByteBuffer query = putString(ByteBuffer.allocate(4096), export).putInt(wantedContexts.size());
        wantedContexts.forEach(context -> putString(query, context));
        for (ByteBuffer reply : sendOption(OPTION_SET_META_CONTEXT, query)) {
            int id = reply.getInt();
            contextIds.put(StandardCharsets.UTF_8.decode(reply).toString(), id);
        }
        ByteBuffer go = putString(ByteBuffer.allocate(4096), export).putShort((short) 0);
        for (ByteBuffer info : sendOption(OPTION_GO, go)) {
            if (info.getShort() == 0) {
                size = info.getLong();
            }
        }
    }

    private static ByteBuffer putString(ByteBuffer into, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return into.putInt(bytes.length).put(bytes);
    }

    /** @return the replies before the acknowledgement */
    private List<ByteBuffer> sendOption(int option, ByteBuffer payload) throws IOException {
        payload.flip();
        send(ByteBuffer.allocate(16)
                .putLong(OPTION_MAGIC)
                .putInt(option)
                .putInt(payload.limit())
                .flip());
        send(payload);
        List<ByteBuffer> replies = new ArrayList<>();
        while (true) {
            in.skipNBytes(12); // the magic and the option
            int type = in.readInt();
            ByteBuffer reply = readPayload(in.readInt());
            if (type == OPTION_ACK) {
                return replies;
            }
            if (type < 0) {
                throw failure(StandardCharsets.UTF_8.decode(reply).toString());
            }
            replies.add(reply);
        }
    }

    private ByteBuffer readPayload(int length) throws IOException {
        if (length < 0 || length > MAX_REPLY_BYTES) {
            throw failure("a reply is too long");
        }
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return ByteBuffer.wrap(bytes);
    }

    private void send(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }

    private void sendRequest(int type, long offset, int length) throws IOException {
        send(ByteBuffer.allocate(28)
                .putInt(REQUEST_MAGIC)
                .putInt(type)
                .putLong(0)
                .putLong(offset)
                .putInt(length)
                .flip());
    }

    private record Chunk(int type, ByteBuffer body) {}

    private List<Chunk> readReply() throws IOException {
        List<Chunk> chunks = new ArrayList<>();
        try {
            for (boolean done = false; !done; ) {
                int magic = in.readInt();
                int word = in.readInt();
                in.readLong();
                if (magic == SIMPLE_MAGIC && word == 0) {
                    break;
                }
                if (magic != STRUCTURED_MAGIC) {
                    throw failure(reason(word));
                }
                done = (word & 1 << 16) != 0;
                Chunk chunk = new Chunk(word & 0xffff, readPayload(in.readInt()));
                if ((chunk.type() & CHUNK_ERROR) != 0) {
                    throw failure(reason(chunk.body().getInt()));
                }
                if (chunk.type() != CHUNK_NONE) {
                    chunks.add(chunk);
                }
            }
        } catch (EOFException e) {
            throw failure("QEMU has closed the connection, as it does when the guest stops");
        }
        return chunks;
    }

    private static String reason(int errno) {
        return switch (errno) {
            case 5 -> "input/output error";
            case 28 -> "no space left on device";
            default -> "QEMU reports error " + errno;
        };
    }

    private JobFailed failure(String reason) {
        return new JobFailed("Disk " + name + ": " + reason);
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public boolean mayHaveData(long offset, int length) throws IOException {
        return dataExtents.anyMatch(offset, length);
    }

    @Override
    public boolean mayHaveChanged(long offset, int length) throws IOException {
        return dirtyExtents.anyMatch(offset, length);
    }

    @Override
    public void read(long offset, byte[] into, int length) throws IOException {
        sendRequest(CMD_READ, offset, length);
        int got = 0;
        for (Chunk chunk : readReply()) {
            long at = chunk.body().getLong() - offset;
            int count = chunk.type() == CHUNK_DATA
                    ? chunk.body().remaining()
                    : chunk.body().getInt();
            if (at < 0 || count < 0 || at + count > length) {
                throw failure("its server has sent another range than was asked for");
            }
            if (chunk.type() == CHUNK_DATA) {
                chunk.body().get(into, (int) at, count);
            } else {
                Arrays.fill(into, (int) at, (int) at + count, (byte) 0);
            }
            got += count;
        }
        if (got != length) {
            throw failure("its server has sent " + got + " of " + length + " bytes");
        }
    }

    @Override
    public void write(long offset, byte[] from, int length) throws IOException {
        sendRequest(CMD_WRITE, offset, length);
        send(ByteBuffer.wrap(from, 0, length));
        readReply();
    }

    /** Makes what was written durable. */
    public void flush() throws IOException {
        sendRequest(CMD_FLUSH, 0, 0);
        readReply();
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            sendRequest(CMD_DISCONNECT, 0, 0);
        } catch (IOException e) {
            // The server is gone; any request that this affected has already failed.
        }
    }

    /** The status of ranges in one context, fetched ahead for ascending offsets. */
    private final class Extents {
        private record Extent(long end, boolean matches) {}

        private final String context;
        private final IntPredicate test;
        private final Deque<Extent> prefetched = new ArrayDeque<>();

        Extents(String context, IntPredicate test) {
            this.context = context;
            this.test = test;
        }

        /** Whether any byte of the range matches; true if the server lacks this context. */
        boolean anyMatch(long offset, int length) throws IOException {
            Integer id = contextIds.get(context);
            if (id == null) {
                return true;
            }
            for (long at = offset; at < offset + length; ) {
                if (prefetched.isEmpty()) {
                    fetch(id, at);
                }
                if (prefetched.element().end() <= at) {
                    prefetched.remove();
                } else if (prefetched.element().matches()) {
                    return true;
                } else {
                    at = prefetched.element().end();
                }
            }
            return false;
        }

        private void fetch(int id, long from) throws IOException {
            sendRequest(CMD_BLOCK_STATUS, from, (int) Math.min(MAX_STATUS_RANGE_BYTES, size - from));
            long end = from;
            for (Chunk chunk : readReply()) {
                if (chunk.body().getInt() == id) {
                    while (chunk.body().hasRemaining()) {
                        end += Integer.toUnsignedLong(chunk.body().getInt());
                        prefetched.add(new Extent(end, test.test(chunk.body().getInt())));
                    }
                }
            }
            if (end == from) {
                throw failure("its server does not report " + context);
            }
        }
    }
}
