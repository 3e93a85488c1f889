package io.holdfast.agent.orders;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.proto.v1.Setting;
import io.holdfast.agent.proto.v1.SettingsDocument;
import io.holdfast.agent.proto.v1.SettingsPiece;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameDecoder;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestReader;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.Timestamp;
import io.holdfast.chunk.WrongKey;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.TagRule;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Encodes a device's settings in memory as a three-frame piece: a header, a root with one file, and that file's chunk. Nothing is
 * compressed, so a device needs only the primitives of its TLS library. Stateless.
 */
public final class SettingsPieceCodec {
    /** The method name in {@code READ:SETTINGS} and {@code WRITE:SETTINGS} identifiers. */
    public static final String METHOD_NAME = "SETTINGS";

    /** The location of a {@code READ:SETTINGS} identifier. */
    public static final String READ_LOCATION = "TAG";

    /** The location of a {@code WRITE:SETTINGS} identifier. */
    public static final String WRITE_LOCATION = "TAG+SETTINGS";

    /** The largest document: with the usual chunking, a file of this size is one chunk. */
    public static final int MAX_BYTES = 256 << 10;

    public static final int MAX_SETTINGS = 4096;

    /** The maximum overhead of the data frame, and the maximum size of the root frame. */
    private static final int FRAME_OVERHEAD_BYTES = 1024;

    /** The maximum size of a header beyond the ordered fields: keys, counts and the tag. */
    private static final int HEADER_OVERHEAD_BYTES = 4096;

    private static final int SALT_BYTES = 16;
    private static final FileAttributes OWNER_ONLY_ATTRIBUTES =
            new FileAttributes(0600, 0, 0, "", "", new Timestamp(0, 0), 0, Collections.emptySortedMap());

    private SettingsPieceCodec() {}

    /**
     * Encrypts a tag and its settings as a piece.
     *
     * @param ordered the catalog fields that the node ordered
     * @throws IOException if the settings are too many or too large
     */
    public static SettingsPiece seal(
            String tag, List<Setting> settings, CatalogRecord ordered, UUID job, ClientKeys keys) throws IOException {
        byte[] salt = new byte[SALT_BYTES];
        new SecureRandom().nextBytes(salt);
        byte[] document = SettingsDocument.newBuilder()
                .setTag(tag)
                .setSalt(ByteString.copyFrom(salt))
                .addAllSettings(settings)
                .build()
                .toByteArray();
        requireWithinLimits(settings.size(), document.length);
        SettingsPiece.Builder piece = SettingsPiece.newBuilder();
        try (ChunkSealer sealer = ChunkSealer.uncompressed(keys)) {
            ChunkSealer.Sealed data = sealer.data(document, 0, document.length);
            ManifestWriter manifest = new ManifestWriter((plain, children) -> {
                ChunkSealer.Sealed node = sealer.node(plain, children);
                piece.setRoot(ByteString.copyFrom(node.frame()));
                return node.reference();
            });
            List<Reference> content = List.of(data.reference());
            ManifestEntry file = ManifestEntry.file(new byte[0], OWNER_ONLY_ATTRIBUTES, document.length, 0, content);
            Reference root = manifest.writeRoot(file);
            CatalogRecord record = completeRecord(ordered, job, root.id(), tag, document.length);
            PieceHeader header = PieceHeader.seal(record, job, false, Chunking.DEFAULT, root, keys);
            return piece.setHeader(ByteString.copyFrom(header.frame()))
                    .setData(ByteString.copyFrom(data.frame()))
                    .build();
        }
    }

    public static void requireWithinLimits(int settings, long bytes) throws IOException {
        if (settings > MAX_SETTINGS || bytes > MAX_BYTES) {
            throw new IOException("there are more than %d settings, or more than %d KiB of them; back them up as files"
                    .formatted(MAX_SETTINGS, MAX_BYTES >> 10));
        }
    }

    private static CatalogRecord completeRecord(CatalogRecord ordered, UUID job, ChunkId root, String tag, long bytes) {
        Map<String, String> fields = new TreeMap<>(ordered.optional());
        fields.put("job", job.toString());
        fields.put("files", "1");
        fields.put("root", root.toString());
        fields.put(TagRule.FIELD, TagRule.requireTag(tag));
        return ordered.with(bytes, fields);
    }

    /**
     * Checks, without any key, that a device's piece matches its order, and returns the header. A valid piece references only
     * its own frames, so it cannot expose another client's data.
     *
     * @param tag the tag that the device reported
     * @throws StoreException.Corrupt if the piece does not match
     */
    public static PieceHeader requireMatchesOrder(
            SettingsPiece piece, String tag, CatalogRecord ordered, UUID job, UUID domain)
            throws StoreException.Corrupt {
        int maxHeaderBytes = HEADER_OVERHEAD_BYTES + 3 * ordered.toString().length();
        if (piece.getHeader().size() > maxHeaderBytes) {
            throw new StoreException.Corrupt("its header has more than " + maxHeaderBytes + " bytes");
        }
        PieceHeader header = requireSelfContained(piece);
        long bytes = Math.clamp(header.record().sizeBytes(), 0, MAX_BYTES);
        if (header.part()
                || !header.job().equals(job)
                || !header.domain().equals(domain)
                || !header.record().equals(completeRecord(ordered, job, header.root(), tag, bytes))) {
            throw new StoreException.Corrupt("its header does not match the request");
        }
        return header;
    }

    /** Checks that the three frames are small and reference only each other, and returns the header. */
    private static PieceHeader requireSelfContained(SettingsPiece piece) throws StoreException.Corrupt {
        if (piece.getRoot().size() > FRAME_OVERHEAD_BYTES
                || piece.getData().size() > MAX_BYTES + FRAME_OVERHEAD_BYTES) {
            throw new StoreException.Corrupt("it is larger than settings are");
        }
        PieceHeader header = PieceHeader.parse(piece.getHeader().toByteArray());
        byte[] root = piece.getRoot().toByteArray();
        byte[] data = piece.getData().toByteArray();
        Frame.Header above = Frame.parse(root, 0, root.length);
        Frame.Header below = Frame.parse(data, 0, data.length);
        if (!header.root().equals(Frame.id(root))
                || above.kind() != FrameKind.NODE
                || !above.children().equals(List.of(Frame.id(data)))
                || below.kind() != FrameKind.DATA
                || !above.domain().equals(header.domain())
                || !below.domain().equals(header.domain())) {
            throw new StoreException.Corrupt("its three frames do not belong together");
        }
        return header;
    }

    /**
     * Decrypts a piece.
     *
     * @throws IOException if the key is wrong, or the piece holds no settings that match its header's tag
     */
    public static SettingsDocument open(SettingsPiece piece, PieceKey key) throws IOException {
        PieceHeader header = requireSelfContained(piece);
        try (FrameDecoder decoder = new FrameDecoder()) {
            byte[] root = piece.getRoot().toByteArray();
            ManifestEntry file = new ManifestReader(node -> decoder.open(node, root)).root(key.open(header));
            if (file.content().size() != 1) {
                throw new StoreException.Corrupt("The backup holds no settings");
            }
            SettingsDocument document = parseDocument(
                    decoder.data(file.content().getFirst(), piece.getData().toByteArray()));
            // The header's tag selects the recipients, but the operator reviewed the document's.
            if (!document.getTag().equals(header.record().optional().get(TagRule.FIELD))) {
                throw new StoreException.Corrupt("Its settings have another tag than its header");
            }
            return document;
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        } catch (WrongKey e) {
            throw new IOException("This device cannot open " + e.getMessage(), e);
        }
    }

    /** @throws IOException if the document is malformed or too large */
    public static SettingsDocument parseDocument(byte[] plain) throws IOException {
        requireWithinLimits(0, plain.length);
        SettingsDocument document =
                DiscardUnknownFieldsParser.wrap(SettingsDocument.parser()).parseFrom(plain);
        requireWithinLimits(document.getSettingsCount(), plain.length);
        return document;
    }

    /** Whether an identifier reads or writes a device's settings. */
    public static boolean isSettingsIdentifier(Identifier identifier) {
        return identifier.params().indexOf(Identifier.positional(METHOD_NAME)) == 0;
    }
}
