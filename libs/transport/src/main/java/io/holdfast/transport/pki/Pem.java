package io.holdfast.transport.pki;

import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import io.holdfast.standard.FormatException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * PEM files of certificates (X.509) and private keys (plain PKCS#8; {@code EncryptedKeyFile} for others). Writing is atomic and
 * durable: temporary file, fsync, rename, fsync of the folder. Key files have mode 0600 from their
 * first byte on.
 */
public final class Pem {
    private static final List<String> KEY_ALGORITHMS = List.of("EC", "XDH", "Ed25519", "RSA");
    private static final int MAX_BYTES = 1 << 20;

    private Pem() {}

    /** Text of certificates, in order. */
    public static String text(List<X509Certificate> certificates) {
        StringBuilder text = new StringBuilder();
        for (X509Certificate certificate : certificates) {
            try {
                text.append(block("CERTIFICATE", certificate.getEncoded()));
            } catch (CertificateException e) {
                throw new IllegalArgumentException("Certificate without encoded form", e);
            }
        }
        return text.toString();
    }

    /** Text of a private key in PKCS#8. */
    public static String text(PrivateKey key) {
        byte[] encoded = key.getEncoded();
        if (encoded == null) {
            throw new IllegalArgumentException("Private key without encoded form");
        }
        return block("PRIVATE KEY", encoded);
    }

    /** Writes certificates, in order; readable by everybody. */
    public static void writeCertificates(Path file, List<X509Certificate> certificates) throws IOException {
        write(file, text(certificates), PosixFilePermissions.fromString("rw-r--r--"));
    }

    /** Writes a private key; readable by the owner alone. */
    public static void writeKey(Path file, PrivateKey key) throws IOException {
        write(file, text(key), EnumSet.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE));
    }

    /**
     * Reads certificates, in order, at least one.
     *
     * @throws IOException with a message that names the file and the expected form
     */
    public static List<X509Certificate> readCertificates(Path file) throws IOException {
        byte[] bytes = bytesOf(file);
        boolean isDer = bytes.length > 1 && bytes[0] == 0x30 && bytes[1] < 0; // a SEQUENCE with a long length
        return parse(
                isDer ? bytes : InputFiles.decode(bytes, file.toString()).getBytes(StandardCharsets.UTF_8),
                "Certificate file " + file);
    }

    private static List<X509Certificate> parse(byte[] text, String what) throws IOException {
        List<X509Certificate> certificates = new ArrayList<>();
        try {
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(text))) {
                if (certificate instanceof X509Certificate x509) {
                    certificates.add(x509);
                }
            }
        } catch (CertificateException e) {
            throw new IOException(what + ": not PEM of X.509 certificates: " + ErrorText.of(e), e);
        }
        if (certificates.isEmpty()) {
            throw new IOException(what + " holds no -----BEGIN CERTIFICATE----- block");
        }
        return List.copyOf(certificates);
    }

    /**
     * Reads a private key (EC, X25519, Ed25519 or RSA).
     *
     * @throws IOException with a message that names the file and the expected form; never its content
     */
    public static PrivateKey readKey(Path file) throws IOException {
        return key(readBlock(file, "PRIVATE KEY"), file);
    }

    /** Returns the decoded content of the first PEM block with this label. */
    public static byte[] readBlock(Path file, String label) throws IOException {
        String text = InputFiles.decode(bytesOf(file), file.toString());
        String begin = "-----BEGIN " + label + "-----";
        int from = text.indexOf(begin);
        int to = text.indexOf("-----END " + label + "-----");
        if (from < 0 || to < from) {
            throw new IOException("Key file " + file + " holds no block " + begin);
        }
        try {
            return Base64.getMimeDecoder().decode(text.substring(from + begin.length(), to));
        } catch (IllegalArgumentException e) {
            throw new IOException("Key file " + file + " is not base64 between its PEM lines");
        }
    }

    /** Parses a PKCS#8 private key. {@code file} is used only in error messages. */
    public static PrivateKey key(byte[] pkcs8, Path file) throws IOException {
        PKCS8EncodedKeySpec spec = new PKCS8EncodedKeySpec(pkcs8);
        for (String algorithm : KEY_ALGORITHMS) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(spec);
            } catch (GeneralSecurityException e) {
                // Not this algorithm: the next one may fit.
            }
        }
        throw new IOException("Key file " + file + " holds no key of type " + KEY_ALGORITHMS);
    }

    /** Writes a block that the owner alone may read. */
    public static void writeSecret(Path file, String label, byte[] bytes) throws IOException {
        write(file, block(label, bytes), PosixFilePermissions.fromString("rw-------"));
    }

    /**
     * Reads certificates from a text, in order, at least one.
     *
     * @throws FormatException when there is none
     */
    public static List<X509Certificate> certificates(String text) {
        try {
            return parse(text.getBytes(StandardCharsets.ISO_8859_1), "certificates");
        } catch (IOException e) {
            throw new FormatException(
                    "certificates", text.length() > 100 ? text.substring(0, 100) : text, "PEM of X.509 certificates");
        }
    }

    /** Encodes bytes as a PEM block. */
    public static String block(String label, byte[] der) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n";
    }

    private static byte[] bytesOf(Path file) throws IOException {
        try {
            if (Files.size(file) > MAX_BYTES) {
                throw new IOException("PEM file " + file + " is longer than 1 MiB");
            }
            return InputFiles.read(file);
        } catch (NoSuchFileException e) {
            throw new IOException("PEM file " + file + " is missing", e);
        }
    }

    private static void write(Path file, String text, Set<PosixFilePermission> mode) throws IOException {
        Path absolute = file.toAbsolutePath();
        Path folder = absolute.getParent();
        if (folder == null) {
            throw new IOException("PEM file " + file + " has no folder");
        }
        Files.createDirectories(
                folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Path temporary = absolute.resolveSibling(absolute.getFileName() + ".tmp");
        Files.deleteIfExists(temporary);
        try (FileChannel channel = FileChannel.open(
                temporary,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(mode))) {
            ByteBuffer buffer = ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1));
            while (buffer.hasRemaining()) {
                channel.write(buffer);
            }
            channel.force(true);
        }
        Files.setPosixFilePermissions(temporary, mode); // overrides the umask
        Files.move(temporary, absolute, StandardCopyOption.ATOMIC_MOVE);
        DurableFile.syncFolder(folder);
    }
}
