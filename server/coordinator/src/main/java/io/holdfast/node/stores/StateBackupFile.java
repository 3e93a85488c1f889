package io.holdfast.node.stores;

import com.google.protobuf.ByteString;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.replication.state.LogTail;
import io.holdfast.standard.Epoch;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.interfaces.ECPrivateKey;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The copy of the cluster state in a store's file {@code RECORD}; {@code RECORD.before} is the previous copy. It is sealed with the
 * cluster's key, so access to the disk does not allow reading or forging it. Big-endian:
 *
 * <pre>
 * 4 bytes "HFR1"   32 bytes salt   AES-256-GCM with nonce 0 under HMAC-SHA-256(S, these 36 bytes) of:
 * u64 written   u64 promise   u64 u64 lineage   u64 term   u64 index   u16 n, n bytes node   u16 n, n bytes settings   the state
 * </pre>
 *
 * <p>S is the scalar of the cluster's private key, signed and in the fewest bytes: 33 for about half of all clusters. There is no
 * associated data. {@code written} is in milliseconds, and the texts are in modified UTF-8. See {@code standard/KEYS.md}.
 *
 * @param node the node that wrote the file
 * @param written when, by that node's clock; whole milliseconds
 * @param promise the highest epoch that the node accepted then
 * @param settings the sections of its {@code node.yml} that are machine-independent
 * @param tail the cluster state
 */
public record StateBackupFile(String node, Instant written, Epoch promise, String settings, LogTail tail) {
    private static final byte[] MAGIC = "HFR1".getBytes(StandardCharsets.US_ASCII);
    private static final int HEADER_BYTES = 36;
    private static final int TAG_BYTES = 16;
    private static final String PREVIOUS_FILE_NAME = FolderChunkStore.STATE_FILE_PREFIX + ".before";

    /** Serializes and encrypts this copy. */
    public byte[] seal(PrivateKey clusterKey, SecureRandom random) throws IOException {
        ByteArrayOutputStream fields = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(fields);
        out.writeLong(written.toEpochMilli());
        out.writeLong(promise.encoded());
        out.writeLong(tail.lineage().getMostSignificantBits());
        out.writeLong(tail.lineage().getLeastSignificantBits());
        out.writeLong(tail.lastTerm());
        out.writeLong(tail.lastIndex());
        out.writeUTF(node);
        out.writeUTF(settings);
        ByteString plain = ByteString.copyFrom(fields.toByteArray())
                .concat(tail.materialize().toBytes());
        byte[] salt = new byte[HEADER_BYTES - MAGIC.length];
        random.nextBytes(salt);
        ByteBuffer file = ByteBuffer.allocate(HEADER_BYTES + plain.size() + TAG_BYTES)
                .put(MAGIC)
                .put(salt);
        try {
            Cipher cipher = cipher(Cipher.ENCRYPT_MODE, clusterKey, file.array());
            for (ByteBuffer part : plain.asReadOnlyByteBufferList()) {
                cipher.update(part, file);
            }
            return file.put(cipher.doFinal()).array();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("This JDK lacks AES-GCM", e);
        }
    }

    /**
     * Decrypts and parses the output of {@link #seal}.
     *
     * @throws IOException if it is malformed, was modified, or belongs to another cluster
     */
    public static StateBackupFile open(byte[] file, PrivateKey clusterKey) throws IOException {
        if (file.length < HEADER_BYTES + TAG_BYTES || !Arrays.equals(MAGIC, Arrays.copyOf(file, MAGIC.length))) {
            throw new IOException("it is damaged, or of a newer program");
        }
        byte[] plain;
        try {
            plain = cipher(Cipher.DECRYPT_MODE, clusterKey, file)
                    .doFinal(file, HEADER_BYTES, file.length - HEADER_BYTES);
        } catch (GeneralSecurityException e) {
            throw new IOException("it is damaged, or of another cluster", e);
        }
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(plain));
        Instant written = Instant.ofEpochMilli(in.readLong());
        Epoch promise = Epoch.decode(in.readLong());
        UUID lineage = new UUID(in.readLong(), in.readLong());
        long term = in.readLong();
        long index = in.readLong();
        String node = in.readUTF();
        String settings = in.readUTF();
        return new StateBackupFile(
                node,
                written,
                promise,
                settings,
                new LogTail(lineage, term, index, ByteString.readFrom(in), List.of(), term, index));
    }

    private static Cipher cipher(int mode, PrivateKey clusterKey, byte[] file) throws GeneralSecurityException {
        // Use the scalar, because the key's encoding may differ between JDKs.
        byte[] secret = clusterKey instanceof ECPrivateKey ec ? ec.getS().toByteArray() : clusterKey.getEncoded();
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(secret, "HmacSHA256"));
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                mode,
                new SecretKeySpec(mac.doFinal(Arrays.copyOf(file, HEADER_BYTES)), "AES"),
                new GCMParameterSpec(8 * TAG_BYTES, new byte[12]));
        return cipher;
    }

    /**
     * Returns the newest readable copy in a store's folder.
     *
     * @param onUnreadable receives a message for each file that cannot be read
     */
    public static Optional<StateBackupFile> read(Path store, PrivateKey clusterKey, Consumer<String> onUnreadable) {
        for (Path file : files(store)) {
            try {
                UnreadableFileExplainer.requireReadable(file);
                if (Files.size(file) > Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 4)) {
                    throw new IOException("it is too large for the memory of this program");
                }
                return Optional.of(open(Files.readAllBytes(file), clusterKey));
            } catch (NoSuchFileException e) {
                // Never written, or being rotated right now.
            } catch (IOException e) {
                onUnreadable.accept("The saved cluster state " + file + " cannot be read: " + ErrorText.of(e));
            }
        }
        return Optional.empty();
    }

    /** Returns the paths of a store's copies, newest first. */
    static List<Path> files(Path store) {
        return List.of(store.resolve(FolderChunkStore.STATE_FILE_PREFIX), store.resolve(PREVIOUS_FILE_NAME));
    }

    /**
     * Durably writes this as a store's newest copy. On failure the previous copy remains.
     *
     * @return the file's size in bytes
     */
    public int write(Path store, PrivateKey clusterKey, SecureRandom random) throws IOException {
        byte[] bytes = seal(clusterKey, random);
        Path file = store.resolve(FolderChunkStore.STATE_FILE_PREFIX);
        Path next = store.resolve(FolderChunkStore.STATE_FILE_PREFIX + ".next");
        DurableFile.write(next, bytes);
        if (Files.exists(file)) {
            Files.move(file, store.resolve(PREVIOUS_FILE_NAME), StandardCopyOption.ATOMIC_MOVE);
        }
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        DurableFile.syncFolder(store);
        return bytes.length;
    }
}
