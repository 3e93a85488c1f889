package io.holdfast.agent.nbd;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.stream.StoredImage;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.util.Map;

/**
 * The server's side of one connection of the Network Block Device protocol, as far as QEMU needs it for a backing file: the fixed
 * newstyle handshake, structured replies, reads and block status.
 */
final class NbdConnection implements Runnable {
    private static final long GREETING_MAGIC = 0x4e42444d41474943L;
    private static final long OPTION_MAGIC = 0x49484156454f5054L;
    private static final long OPTION_REPLY_MAGIC = 0x3e889045565a9L;
    private static final short FIXED_NEWSTYLE_WITHOUT_PADDING = 3;
    private static final int OPTION_GO = 7;
    private static final int OPTION_STRUCTURED_REPLY = 8;
    private static final int OPTION_SET_META_CONTEXT = 10;
    private static final int REPLY_ACK = 1;
    private static final int REPLY_INFO = 3;
    private static final int REPLY_META_CONTEXT = 4;
    private static final int REPLY_UNSUPPORTED = 1 << 31 | 1;
    private static final int REPLY_UNKNOWN_EXPORT = 1 << 31 | 6;
    private static final short INFO_EXPORT = 0;
    private static final short READ_ONLY_EXPORT = 3;
    private static final int REQUEST_MAGIC = 0x25609513;
    private static final int CMD_READ = 0;
    private static final int CMD_BLOCK_STATUS = 7;
    private static final int STRUCTURED_MAGIC = 0x668e33ef;
    private static final int CHUNK_DATA = 1;
    private static final int CHUNK_HOLE = 2;
    private static final int CHUNK_STATUS = 5;
    private static final int CHUNK_ERROR = 1 << 15 | 1;
    private static final int EIO = 5;
    private static final int MAX_OPTION_BYTES = 16 << 10;
    private static final String ALLOCATION_CONTEXT = "base:allocation";
    private static final int CONTEXT_ID = 1;

    /**
     * The status of a hole lacks the flag "reads as zeros". With it, a block pull would copy the hole. Without it, the hole is
     * skipped, and reads as zeros in the finished image too.
     */
    private static final int STATUS_HOLE = 1;

    /** Fetches a block that is not a hole. */
    interface Blocks {
        byte[] read(StoredImage disk, int block) throws IOException;
    }

    private final SocketChannel channel;
    private final DataInputStream in;
    private final Map<String, StoredImage> exports;
    private final Blocks blocks;

    NbdConnection(SocketChannel channel, Map<String, StoredImage> exports, Blocks blocks) {
        this.channel = channel;
        this.in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel)));
        this.exports = exports;
        this.blocks = blocks;
    }

    @Override
    public void run() {
        try (channel) {
            serve(negotiate());
        } catch (IOException | BufferUnderflowException e) {
            // The client has gone or breaks the protocol. QEMU connects again when it needs to.
        }
    }

    private StoredImage negotiate() throws IOException {
        send(buffer(18)
                .putLong(GREETING_MAGIC)
                .putLong(OPTION_MAGIC)
                .putShort(FIXED_NEWSTYLE_WITHOUT_PADDING)
                .flip());
        in.readInt();
        boolean structured = false;
        while (true) {
            require(in.readLong() == OPTION_MAGIC);
            int option = in.readInt();
            int length = in.readInt();
            require(length >= 0 && length <= MAX_OPTION_BYTES);
            ByteBuffer payload = ByteBuffer.wrap(in.readNBytes(length));
            switch (option) {
                case OPTION_STRUCTURED_REPLY -> structured = true;
                case OPTION_SET_META_CONTEXT -> selectContext(payload);
                case OPTION_GO -> {
                    require(structured);
                    StoredImage disk = exports.get(string(payload));
                    if (disk == null) {
                        reply(option, REPLY_UNKNOWN_EXPORT, buffer(0));
                        continue;
                    }
                    reply(
                            option,
                            REPLY_INFO,
                            buffer(12)
                                    .putShort(INFO_EXPORT)
                                    .putLong(disk.size())
                                    .putShort(READ_ONLY_EXPORT));
                    reply(option, REPLY_ACK, buffer(0));
                    return disk;
                }
                default -> {
                    reply(option, REPLY_UNSUPPORTED, buffer(0));
                    continue;
                }
            }
            reply(option, REPLY_ACK, buffer(0));
        }
    }

    private void selectContext(ByteBuffer query) throws IOException {
        var _ = string(query); // the export
        for (int left = query.getInt(); left > 0; left--) {
            if (string(query).equals(ALLOCATION_CONTEXT)) {
                byte[] name = ALLOCATION_CONTEXT.getBytes(UTF_8);
                reply(
                        OPTION_SET_META_CONTEXT,
                        REPLY_META_CONTEXT,
                        buffer(4 + name.length).putInt(CONTEXT_ID).put(name));
            }
        }
    }

    private static String string(ByteBuffer from) throws IOException {
        int length = from.getInt();
        require(length >= 0 && length <= from.remaining());
        byte[] bytes = new byte[length];
        from.get(bytes);
        return new String(bytes, UTF_8);
    }

    private void reply(int option, int type, ByteBuffer payload) throws IOException {
        payload.flip();
        send(
                buffer(20)
                        .putLong(OPTION_REPLY_MAGIC)
                        .putInt(option)
                        .putInt(type)
                        .putInt(payload.limit())
                        .flip(),
                payload);
    }

    private void serve(StoredImage disk) throws IOException {
        while (true) {
            require(in.readInt() == REQUEST_MAGIC);
            in.readShort(); // the flags
            int command = in.readShort();
            long cookie = in.readLong();
            long offset = in.readLong();
            long length = Integer.toUnsignedLong(in.readInt());
            require(offset >= 0 && length > 0 && length <= disk.size() - offset);
            switch (command) {
                case CMD_READ -> read(disk, cookie, offset, offset + length);
                case CMD_BLOCK_STATUS -> status(disk, cookie, offset, length);
                default -> {
                    return;
                }
            }
        }
    }

    private void read(StoredImage disk, long cookie, long offset, long end) throws IOException {
        for (long at = offset; at < end; ) {
            int block = (int) (at / StoredImage.BLOCK_BYTES);
            int within = (int) (at % StoredImage.BLOCK_BYTES);
            int count = (int) Math.min(end - at, StoredImage.BLOCK_BYTES - within);
            boolean isLast = at + count == end;
            if (disk.isHole(block)) {
                chunk(CHUNK_HOLE, isLast, cookie, buffer(12).putLong(at).putInt(count), buffer(0));
            } else {
                byte[] content;
                try {
                    content = blocks.read(disk, block);
                } catch (IOException e) {
                    chunk(CHUNK_ERROR, true, cookie, buffer(6).putInt(EIO).putShort((short) 0), buffer(0));
                    return;
                }
                chunk(CHUNK_DATA, isLast, cookie, buffer(8).putLong(at), ByteBuffer.wrap(content, within, count));
            }
            at += count;
        }
    }

    private void status(StoredImage disk, long cookie, long offset, long length) throws IOException {
        int block = (int) (offset / StoredImage.BLOCK_BYTES);
        long extent = Math.min(length, StoredImage.offsetOf(disk.endOfRun(block)) - offset);
        chunk(
                CHUNK_STATUS,
                true,
                cookie,
                buffer(12).putInt(CONTEXT_ID).putInt((int) extent).putInt(disk.isHole(block) ? STATUS_HOLE : 0),
                buffer(0));
    }

    private void chunk(int type, boolean isLast, long cookie, ByteBuffer fields, ByteBuffer data) throws IOException {
        fields.flip();
        ByteBuffer header = buffer(20)
                .putInt(STRUCTURED_MAGIC)
                .putShort((short) (isLast ? 1 : 0))
                .putShort((short) type)
                .putLong(cookie)
                .putInt(fields.remaining() + data.remaining());
        send(header.flip(), fields, data);
    }

    private void send(ByteBuffer... parts) throws IOException {
        for (ByteBuffer part : parts) {
            while (part.hasRemaining()) {
                channel.write(parts);
            }
        }
    }

    private static ByteBuffer buffer(int bytes) {
        return ByteBuffer.allocate(bytes);
    }

    private static void require(boolean valid) throws IOException {
        if (!valid) {
            throw new IOException("The client breaks the NBD protocol");
        }
    }
}
