package io.holdfast.node.site;

import com.google.protobuf.ByteString;
import io.holdfast.common.DurableFile;
import io.holdfast.replication.state.LogTail;
import io.holdfast.standard.Sha256;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

/**
 * A file with a member's state and log of a closed lineage, so that what diverged can be read without Raft. Big-endian:
 *
 * <pre>
 * u32 magic "HFT1"   u64 u64 lineage   u64 appliedTerm   u64 appliedIndex   u64 lastTerm   u64 lastIndex
 * u32 n  n bytes of state   u32 count  count * (u64 term  u64 index  u32 n  n bytes)   32 bytes SHA-256
 * </pre>
 */
public final class LogTailFile {
    private static final int MAGIC = 0x48465431;
    private static final int MAX_PART_BYTES = 1 << 30;

    private LogTailFile() {}

    public static void write(Path file, LogTail tail) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeInt(MAGIC);
        out.writeLong(tail.lineage().getMostSignificantBits());
        out.writeLong(tail.lineage().getLeastSignificantBits());
        out.writeLong(tail.appliedTerm());
        out.writeLong(tail.appliedIndex());
        out.writeLong(tail.lastTerm());
        out.writeLong(tail.lastIndex());
        writePart(out, tail.state());
        out.writeInt(tail.entries().size());
        for (LogTail.LogEntry entry : tail.entries()) {
            out.writeLong(entry.term());
            out.writeLong(entry.index());
            writePart(out, entry.data());
        }
        out.write(Sha256.ofPrefix(bytes.toByteArray(), bytes.size()));
        DurableFile.write(file, bytes.toByteArray());
    }

    private static void writePart(DataOutputStream out, ByteString bytes) throws IOException {
        out.writeInt(bytes.size());
        bytes.writeTo(out);
    }

    public static LogTail read(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int body = bytes.length - 32;
        if (body < 0 || !Arrays.equals(Sha256.ofPrefix(bytes, body), Arrays.copyOfRange(bytes, body, bytes.length))) {
            throw new IOException("The archived log tail " + file + " is damaged; restore it from the archive");
        }
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes, 0, body));
        if (in.readInt() != MAGIC) {
            throw new IOException(file + " is no log tail of a version that this program knows");
        }
        UUID lineage = new UUID(in.readLong(), in.readLong());
        long appliedTerm = in.readLong();
        long appliedIndex = in.readLong();
        long lastTerm = in.readLong();
        long lastIndex = in.readLong();
        ByteString state = readPart(in);
        int count = in.readInt();
        List<LogTail.LogEntry> entries = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            entries.add(new LogTail.LogEntry(in.readLong(), in.readLong(), readPart(in)));
        }
        return new LogTail(lineage, appliedTerm, appliedIndex, state, entries, lastTerm, lastIndex);
    }

    private static ByteString readPart(DataInputStream in) throws IOException {
        int size = in.readInt();
        if (size < 0 || size > MAX_PART_BYTES || size > in.available()) {
            throw new IOException("a part of " + size + " bytes does not fit");
        }
        return ByteString.copyFrom(in.readNBytes(size));
    }
}
