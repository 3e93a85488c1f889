package io.holdfast.importers.format1;

import com.google.protobuf.ByteString;
import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Finds frames in the packs of all stores, and falls back on another copy of a damaged one. */
final class Format1Packs {
    private static final int PACK_HEADER_BYTES = 64;
    private static final int RECORD_HEADER_BYTES = 48;
    private static final int RECORD_MAGIC = 0x48465243; // HFRC
    private static final int MIN_FRAME_BYTES = 80;
    private static final int MAX_FRAME_BYTES = 5 << 20;
    private static final int PIECE_FRAME_KIND = 3;
    private static final int PIECE_HEADER_BYTES = 112;

    /** Verifies a frame against its id, and returns its plain bytes. */
    interface Decoder {
        ByteString decode(ByteString id, byte[] frame) throws IOException;
    }

    private record Copy(
            Path pack, int offset, int length, @Nullable Copy next) {}

    final Set<ByteString> pieceHeaders = new LinkedHashSet<>();
    private final Map<ByteString, Copy> copies = new HashMap<>();
    private final Consumer<String> warn;

    Format1Packs(Consumer<String> warn) {
        this.warn = warn;
    }

    void addStore(Path store) throws IOException {
        for (Path pack : Format1Files.list(store.resolve("packs"), "\\d{10}\\.pack")) {
            try (FileChannel file = FileChannel.open(pack);
                    Arena arena = Arena.ofConfined()) {
                ByteBuffer bytes = file.map(FileChannel.MapMode.READ_ONLY, 0, file.size(), arena)
                        .asByteBuffer();
                if (Format1Files.hasCrc(bytes, 0, PACK_HEADER_BYTES - 4) && bytes.getInt(4) != 1) {
                    throw Format1Files.wrongFormatError(store);
                }
                if (!readIndex(pack)) {
                    scan(pack, bytes);
                }
            }
        }
    }

    /** Reads a sealed pack's index, the only record of which frames were not deleted. Returns false if it is missing or damaged. */
    private boolean readIndex(Path pack) throws IOException {
        Path file = pack.resolveSibling(String.valueOf(pack.getFileName()).replace("pack", "idx"));
        if (!Files.exists(file)) {
            return false;
        }
        Optional<ByteString> index = Format1Files.readChecked(file, "HFIX");
        if (index.isEmpty()) {
            warn.accept("The index " + file + " is damaged; its pack was scanned instead.");
            return false;
        }
        ByteBuffer in = index.get().asReadOnlyByteBuffer();
        for (int at = 48; at + 76 <= in.limit(); at += 76) {
            addFrameCopy(in.slice(at, 32), in.get(at + 72), pack, in.getInt(at + 64), in.getInt(at + 68));
        }
        return true;
    }

    private void scan(Path pack, ByteBuffer in) {
        boolean damaged = false;
        for (int at = PACK_HEADER_BYTES; at < in.limit(); ) {
            int frame = at + RECORD_HEADER_BYTES;
            int length = frame <= in.limit()
                            && in.getInt(at) == RECORD_MAGIC
                            && Format1Files.hasCrc(in, at, RECORD_HEADER_BYTES - 4)
                    ? in.getInt(at + 4)
                    : 0;
            if (length >= MIN_FRAME_BYTES && length <= in.limit() - frame) {
                addFrameCopy(in.slice(frame + 28, 32), in.get(frame + 5), pack, frame, length);
                at = frame + length;
            } else {
                damaged |= in.get(at) != 0; // garbage collection leaves zeros
                at++;
            }
        }
        if (damaged) {
            warn.accept("The pack " + pack + " has torn or damaged records, which were skipped.");
        }
    }

    private void addFrameCopy(ByteBuffer idBytes, int kind, Path pack, int offset, int length) {
        ByteString id = ByteString.copyFrom(idBytes);
        copies.put(id, new Copy(pack, offset, Math.clamp(length, MIN_FRAME_BYTES, MAX_FRAME_BYTES), copies.get(id)));
        if (kind == PIECE_FRAME_KIND) {
            pieceHeaders.add(id);
        }
    }

    ByteString read(ByteString id, Decoder decoder) throws IOException {
        String problem = "is in no store";
        for (Copy copy = copies.get(id); copy != null; copy = copy.next()) {
            try (RandomAccessFile file = new RandomAccessFile(copy.pack().toFile(), "r")) {
                byte[] frame = new byte[copy.length()];
                file.seek(copy.offset());
                file.readFully(frame);
                return decoder.decode(id, frame);
            } catch (IOException e) {
                problem = "in %s cannot be read (%s)"
                        .formatted(copy.pack(), e instanceof EOFException ? "cut short" : e.getMessage());
                warn.accept("A frame " + problem + ".");
            }
        }
        throw new IOException("frame " + HexFormat.of().formatHex(id.toByteArray()) + " " + problem);
    }

    /** The PieceBody of a PIECE frame, which is not encrypted. */
    Format1Message readPieceBody(ByteString header) throws IOException {
        return Format1Message.parseVersioned(read(header, Format1Packs::pieceBody));
    }

    private static ByteString pieceBody(ByteString id, byte[] frame) throws IOException {
        ByteString body = ByteString.copyFrom(frame).substring(Math.min(PIECE_HEADER_BYTES, frame.length));
        if (!Format1Files.sha256(body).equals(id)) {
            throw new IOException("damaged");
        }
        return body;
    }
}
