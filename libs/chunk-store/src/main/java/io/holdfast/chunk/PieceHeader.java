package io.holdfast.chunk;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.chunk.proto.v2.OptionalField;
import io.holdfast.chunk.proto.v2.PieceBody;
import io.holdfast.chunk.proto.v2.PieceChunking;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.FormatException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The body of a PIECE frame: the cleartext catalog record, the parameters for reading the piece, and its encrypted root key. With
 * it, a catalog can be rebuilt from the store alone without keys, and a piece can be restored from the store alone with the
 * client's secret or the recovery key.
 *
 * <p>The root's key is sealed with {@code HMAC-SHA-256(client's secret, domain || root id || all clear
 * fields)}: nobody without that secret can give the tree another name, time or owner, or a name another
 * tree. Without a key the clear fields cannot be authenticated: the id shows that the header is what was
 * committed, not who wrote it.
 *
 * @param record the catalog's record, with the piece's id
 * @param job the job that made it
 * @param part whether this is a partial backup, kept so that the next backup can resume from it and never restored
 * @param domain dedup domain of its chunks
 * @param chunking how its files were cut
 * @param root id of the manifest's root node, see {@link ManifestWriter#writeRoot}
 * @param keyEpoch which of the client's own secrets seals the root's key
 * @param recovery that secret, in a {@link KeySlot} for the recovery key
 * @param rootKey the root's key, sealed
 */
public record PieceHeader(
        CatalogRecord record,
        UUID job,
        boolean part,
        UUID domain,
        Chunking chunking,
        ChunkId root,
        int keyEpoch,
        ByteString recovery,
        ByteString rootKey) {
    /** The order in which backups were made, which a vault's packs do not keep. */
    public static final Comparator<PieceHeader> OLDEST_FIRST = Comparator.comparing(
            PieceHeader::record,
            Comparator.comparingLong(CatalogRecord::backupTimeMicros)
                    .thenComparing(Continuous.BY_EXTENT)
                    .thenComparing(CatalogRecord::piece));

    private static final int VERSION = 2;
    private static final int MAX_BODY_BYTES = 1 << 20;
    private static final byte[] NONCE = new byte[Frame.NONCE_BYTES];
    private static final String WRONG_SECRET_MESSAGE = "the client's secret is another one, or a field was changed";

    /** Creates the header of a new piece, encrypting the key of {@code root} with the client's current secret. */
    public static PieceHeader seal(
            CatalogRecord record, UUID job, boolean part, Chunking chunking, Reference root, ClientKeys keys) {
        PieceHeader clear = new PieceHeader(
                record,
                job,
                part,
                keys.domain(),
                chunking,
                root.id(),
                keys.epoch(),
                ByteString.copyFrom(keys.recoverySlot()),
                ByteString.EMPTY);
        byte[] sealed = clear.cryptRootKey(Cipher.ENCRYPT_MODE, keys.clientSecret(keys.epoch()), root.key());
        return clear.withRootKey(ByteString.copyFrom(java.util.Objects.requireNonNull(sealed)));
    }

    private PieceHeader withRootKey(ByteString sealedRootKey) {
        return new PieceHeader(record, job, part, domain, chunking, root, keyEpoch, recovery, sealedRootKey);
    }

    /**
     * Decrypts the root reference with the client's secret.
     *
     * @throws WrongKey when these are not the keys of the piece's client, or a field was changed
     */
    public Reference open(ClientKeys keys) throws WrongKey {
        // Try every secret: partitioned sites may both have used an epoch, and one secret was then
        // renumbered.
        for (int epoch : keys.epochs().reversed()) {
            byte[] key = cryptRootKey(Cipher.DECRYPT_MODE, keys.clientSecret(epoch), rootKey.toByteArray());
            if (key != null && key.length == Reference.KEY_BYTES) {
                return Reference.of(root, key);
            }
        }
        throw wrongKey(
                keys.epochs().contains(keyEpoch)
                        ? WRONG_SECRET_MESSAGE
                        : "it is sealed with secret " + keyEpoch + ", which " + keys + " lacks");
    }

    /**
     * Decrypts the root reference with the cluster's recovery key.
     *
     * @throws WrongKey if the key is another cluster's, or a field was changed
     */
    public Reference recover(PrivateKey recoveryKey) throws WrongKey {
        byte[] secret = KeySlot.open(
                recovery.toByteArray(), recoveryKey, KeySlot.Content.CLIENT_SECRET, KeySlot.subject(record.client()));
        return open(secret);
    }

    private Reference open(byte[] secret) throws WrongKey {
        byte[] key = cryptRootKey(Cipher.DECRYPT_MODE, secret, rootKey.toByteArray());
        if (key == null || key.length != Reference.KEY_BYTES) {
            throw wrongKey(WRONG_SECRET_MESSAGE);
        }
        return Reference.of(root, key);
    }

    private WrongKey wrongKey(String why) {
        return new WrongKey("Piece " + record.piece() + " of client " + record.clientName() + ": " + why);
    }

    /** Encrypts or decrypts the root key; null if decryption fails. Wipes {@code secret}. */
    private byte @Nullable [] cryptRootKey(int mode, byte[] secret, byte[] in) {
        Mac mac = ClientKeys.mac(secret);
        mac.update("holdfast piece 2".getBytes(java.nio.charset.StandardCharsets.US_ASCII));
        mac.update(bytes(domain).toByteArray());
        mac.update(root.bytes());
        mac.update(withRootKey(ByteString.EMPTY).encodeBody());
        try {
            Cipher cipher = ChunkSealer.newCipher();
            cipher.init(
                    mode, new SecretKeySpec(mac.doFinal(), "AES"), new GCMParameterSpec(ChunkSealer.TAG_BITS, NONCE));
            return cipher.doFinal(in);
        } catch (AEADBadTagException e) {
            return null;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM refused the key of a piece", e);
        } finally {
            Arrays.fill(secret, (byte) 0);
        }
    }

    /**
     * The whole PIECE frame; the same header always gives the same bytes.
     *
     * @throws FormatException when the catalog fields are longer than 1 MiB
     */
    public byte[] frame() {
        byte[] body = encodeBody();
        if (body.length > MAX_BODY_BYTES) {
            throw new FormatException("piece header", body.length + " bytes", "at most " + MAX_BODY_BYTES);
        }
        int headerBytes = Frame.headerBytes(1);
        byte[] frame = new byte[headerBytes + body.length];
        Frame.writeHeader(frame, FrameKind.PIECE, domain, List.of(root));
        System.arraycopy(body, 0, frame, headerBytes, body.length);
        return frame;
    }

    /** The id of the PIECE frame. */
    public ChunkId id() {
        return Frame.id(frame());
    }

    /**
     * Reads a PIECE frame.
     *
     * @throws StoreException.Corrupt when it is not one, or not in its one canonical form
     */
    public static PieceHeader parse(byte[] frame) throws StoreException.Corrupt {
        Frame.Header header = Frame.parse(frame, 0, frame.length);
        int bodyBytes = header.totalBytes() - header.headerBytes();
        if (header.kind() != FrameKind.PIECE || bodyBytes > MAX_BODY_BYTES) {
            throw corrupt("it is a " + header.kind() + " of " + bodyBytes + " bytes");
        }
        byte[] body = Arrays.copyOfRange(frame, header.headerBytes(), frame.length);
        PieceHeader piece;
        try {
            piece = of(
                    header, DiscardUnknownFieldsParser.wrap(PieceBody.parser()).parseFrom(body));
        } catch (InvalidProtocolBufferException | FormatException e) {
            throw corrupt(e.getMessage());
        }
        // Each header has exactly one valid encoding.
        if (!Arrays.equals(piece.frame(), frame)) {
            throw corrupt("its bytes are not in canonical form");
        }
        return piece;
    }

    private static PieceHeader of(Frame.Header header, PieceBody body) throws StoreException.Corrupt {
        if (body.getVersion() != VERSION) {
            throw corrupt("version " + body.getVersion() + " is unknown here; expected version 2");
        }
        Map<String, String> optional = new LinkedHashMap<>();
        for (OptionalField field : body.getOptionalList()) {
            optional.put(field.getKey(), field.getValue());
        }
        PieceChunking chunking = body.getChunking();
        return new PieceHeader(
                new CatalogRecord(
                        uuid(body.getPiece()),
                        uuid(body.getClient()),
                        body.getClientName(),
                        body.getDataPiece(),
                        body.getType(),
                        body.getOwner(),
                        body.getLocation(),
                        body.getBackupTimeMicros(),
                        body.getExpiryMicros(),
                        body.getSizeBytes(),
                        body.getOriginCatalog(),
                        optional),
                uuid(body.getJob()),
                body.getPart(),
                header.domain(),
                new Chunking(
                        chunking.getMinBytes(),
                        chunking.getAverageBytes(),
                        chunking.getMaxBytes(),
                        chunking.getNormalization()),
                header.children().getFirst(),
                body.getKeyEpoch(),
                body.getRecovery(),
                body.getRootKey());
    }

    private byte[] encodeBody() {
        PieceBody.Builder body = PieceBody.newBuilder()
                .setVersion(VERSION)
                .setPiece(bytes(record.piece()))
                .setJob(bytes(job))
                .setPart(part)
                .setChunking(PieceChunking.newBuilder()
                        .setMinBytes(chunking.minBytes())
                        .setAverageBytes(chunking.averageBytes())
                        .setMaxBytes(chunking.maxBytes())
                        .setNormalization(chunking.normalization()))
                .setClient(bytes(record.client()))
                .setClientName(record.clientName())
                .setDataPiece(record.dataPiece())
                .setType(record.type())
                .setOwner(record.owner())
                .setLocation(record.location())
                .setBackupTimeMicros(record.backupTimeMicros())
                .setExpiryMicros(record.expiryMicros())
                .setSizeBytes(record.sizeBytes())
                .setOriginCatalog(record.originCatalog())
                .setKeyEpoch(keyEpoch)
                .setRecovery(recovery)
                .setRootKey(rootKey);
        record.optional().entrySet().stream()
                .sorted(Map.Entry.comparingByKey(Utf8Order.ORDER))
                .forEach(field -> body.addOptional(
                        OptionalField.newBuilder().setKey(field.getKey()).setValue(field.getValue())));
        return body.build().toByteArray();
    }

    private static ByteString bytes(UUID uuid) {
        return ByteString.copyFrom(ByteBuffer.allocate(16)
                .putLong(uuid.getMostSignificantBits())
                .putLong(uuid.getLeastSignificantBits())
                .flip());
    }

    private static UUID uuid(ByteString bytes) {
        if (bytes.size() != 16) {
            throw new FormatException("UUID", bytes.size() + " bytes", "16 bytes");
        }
        ByteBuffer in = bytes.asReadOnlyByteBuffer();
        return new UUID(in.getLong(), in.getLong());
    }

    private static StoreException.Corrupt corrupt(@Nullable String why) {
        return new StoreException.Corrupt("Not a piece header: " + why);
    }
}
