package io.holdfast.chaos.fault;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.IntConsumer;

/**
 * One queue of a network namespace's packet filter (NFQUEUE): the kernel puts packets there, keeps them, and reports only their ids; each is delivered once it is {@linkplain #acceptUpTo passed}. Not thread-safe.
 *
 * <p>A message is a netlink header, a netfilter header, and attributes, as {@code
 * linux/netfilter/nfnetlink_queue.h} has them; numbers inside are big endian, headers are the
 * machine's.
 *
 * <pre>
 * 0  u32 length   4  u16 type   6  u16 flags   8  u32 sequence   12  u32 port
 * 16 u8 family    17 u8 version 18 u16 queue (big endian)
 * 20 attributes, each: u16 length with these four bytes, u16 type, payload, padded to four
 * </pre>
 */
final class NetfilterQueue implements AutoCloseable {
    private static final int HEADER_BYTES = 20;
    private static final int NLMSG_ERROR = 2;
    private static final int QUEUE_SUBSYSTEM = 3 << 8;
    private static final int NFQNL_MSG_PACKET = QUEUE_SUBSYSTEM;
    private static final int NFQNL_MSG_CONFIG = QUEUE_SUBSYSTEM | 2;
    private static final int NFQNL_MSG_VERDICT_BATCH = QUEUE_SUBSYSTEM | 3;
    private static final int NLM_F_REQUEST = 1;
    private static final int NLM_F_ACK = 4;

    private static final int NFQA_PACKET_HDR = 1;
    private static final int NFQA_VERDICT_HDR = 2;
    private static final int NF_ACCEPT = 1;

    private static final int NFQA_CFG_CMD = 1;
    private static final int NFQA_CFG_PARAMS = 2;
    private static final int NFQA_CFG_QUEUE_MAXLEN = 3;
    private static final int NFQA_CFG_MASK = 4;
    private static final int NFQA_CFG_FLAGS = 5;
    private static final int NFQNL_CFG_CMD_BIND = 1;
    private static final int NFQNL_COPY_META = 1;
    private static final int NFQA_CFG_F_GSO = 4;

    /** The number of packets that the kernel may hold in the queue. */
    private static final int MAX_QUEUED_PACKETS = 1 << 16;

    private static final int SOCKET_BUFFER_BYTES = 16 << 20;
    private static final int MAX_MESSAGE_BYTES = 1 << 14;
    private static final long BIND_TIMEOUT_NANOS = 1_000_000_000;

    private final int socket;
    private final int queueNumber;
    private final Arena arena = Arena.ofShared();
    private final MemorySegment receiveBuffer = arena.allocate(MAX_MESSAGE_BYTES, Long.BYTES);

    private NetfilterQueue(int socket, int queueNumber) {
        this.socket = socket;
        this.queueNumber = queueNumber;
    }

    /**
     * Opens a queue in the network namespace of a process. Filter rules refer to it by its number.
     *
     * @throws IOException also if the kernel has no NFQUEUE support
     */
    static NetfilterQueue open(long pid, int queueNumber) throws IOException {
        NetfilterQueue queue =
                new NetfilterQueue(NetlinkSyscalls.netfilterSocket(pid, SOCKET_BUFFER_BYTES), queueNumber);
        try {
            queue.bind();
            return queue;
        } catch (IOException | RuntimeException e) {
            queue.close();
            throw e;
        }
    }

    private void bind() throws IOException {
        ByteBuffer attributes = ByteBuffer.allocate(64);
        putAttributeHeader(attributes, NFQA_CFG_CMD, 4)
                .put((byte) NFQNL_CFG_CMD_BIND)
                .put((byte) 0)
                .putShort((short) 0);
        putAttributeHeader(attributes, NFQA_CFG_PARAMS, 5).putInt(0).put((byte) NFQNL_COPY_META);
        pad(attributes);
        putAttributeHeader(attributes, NFQA_CFG_QUEUE_MAXLEN, 4).putInt(MAX_QUEUED_PACKETS);
        // Keep segmentation and checksum offload, so that no packet is modified.
        putAttributeHeader(attributes, NFQA_CFG_MASK, 4).putInt(NFQA_CFG_F_GSO);
        putAttributeHeader(attributes, NFQA_CFG_FLAGS, 4).putInt(NFQA_CFG_F_GSO);
        send(NFQNL_MSG_CONFIG, NLM_F_REQUEST | NLM_F_ACK, attributes.flip());
        MemorySegment polled = arena.allocate(Long.BYTES, Long.BYTES);
        writePollFd(polled.asByteBuffer());
        NetlinkSyscalls.poll(polled, BIND_TIMEOUT_NANOS);
        ByteBuffer answer = receive();
        if (answer.getShort(4) != NLMSG_ERROR || answer.getInt(16) != 0) {
            throw new IOException("queue " + queueNumber + ": " + NetlinkSyscalls.errorMessage(-answer.getInt(16)));
        }
    }

    private static ByteBuffer putAttributeHeader(ByteBuffer into, int type, int length) {
        into.order(ByteOrder.nativeOrder());
        into.putShort((short) (4 + length)).putShort((short) type);
        return into.order(ByteOrder.BIG_ENDIAN);
    }

    private static void pad(ByteBuffer into) {
        while (into.position() % 4 != 0) {
            into.put((byte) 0);
        }
    }

    private void send(int type, int flags, ByteBuffer attributes) throws IOException {
        try (Arena call = Arena.ofConfined()) {
            MemorySegment message = call.allocate(HEADER_BYTES + attributes.remaining(), Long.BYTES);
            message.asByteBuffer()
                    .order(ByteOrder.nativeOrder())
                    .putInt((int) message.byteSize())
                    .putShort((short) type)
                    .putShort((short) flags)
                    .putInt(0)
                    .putInt(0)
                    .putShort((short) 0)
                    .order(ByteOrder.BIG_ENDIAN)
                    .putShort((short) queueNumber)
                    .put(attributes);
            NetlinkSyscalls.send(socket, message);
        }
    }

    private ByteBuffer receive() throws IOException {
        int length = NetlinkSyscalls.receive(socket, receiveBuffer);
        return receiveBuffer.asSlice(0, length).asByteBuffer().order(ByteOrder.nativeOrder());
    }

    /** Writes the {@code struct pollfd} that waits for this queue's packets. */
    void writePollFd(ByteBuffer into) {
        into.order(ByteOrder.nativeOrder())
                .putInt(socket)
                .putShort((short) NetlinkSyscalls.POLLIN)
                .putShort((short) 0);
    }

    /** Reports the ids of all packets that have arrived, in order, without blocking. */
    void drainArrivals(IntConsumer onPacket) throws IOException {
        while (true) {
            try {
                ByteBuffer messages = receive();
                for (int at = 0; at < messages.limit(); at += paddedLength(messages.getInt(at))) {
                    if (messages.getShort(at + 4) == NFQNL_MSG_PACKET) {
                        onPacket.accept(readPacketId(messages, at));
                    }
                }
            } catch (NetlinkSyscalls.Refused e) {
                if (e.errno() == NetlinkSyscalls.EAGAIN) {
                    return;
                }
                if (e.errno() != NetlinkSyscalls.ENOBUFS) {
                    throw e;
                }
            }
        }
    }

    private static int paddedLength(int length) {
        return (length + 3) & ~3;
    }

    private static int readPacketId(ByteBuffer messages, int at) throws IOException {
        int end = at + messages.getInt(at);
        for (int a = at + HEADER_BYTES; a < end; a += paddedLength(messages.getShort(a) & 0xffff)) {
            if (messages.getShort(a + 2) == NFQA_PACKET_HDR) {
                return Integer.reverseBytes(messages.getInt(a + 4));
            }
        }
        throw new IOException("a packet without a number");
    }

    /** Releases a packet, and all that arrived before it. */
    void acceptUpTo(int packetId) throws IOException {
        ByteBuffer attributes = ByteBuffer.allocate(12);
        putAttributeHeader(attributes, NFQA_VERDICT_HDR, 8).putInt(NF_ACCEPT).putInt(packetId);
        send(NFQNL_MSG_VERDICT_BATCH, NLM_F_REQUEST, attributes.flip());
    }

    /** Drops the packets that are still queued. */
    @Override
    public void close() {
        NetlinkSyscalls.close(socket);
        arena.close();
    }
}
