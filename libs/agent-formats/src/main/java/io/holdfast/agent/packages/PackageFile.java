package io.holdfast.agent.packages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.common.LogSanitizer;
import io.holdfast.standard.Sha256;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.Pem;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A package: a ZIP file with a {@link PackageManifest}, the method's files, a list of their digests as {@code sha256sum} prints it,
 * and the vendor's signature of that list. Nothing is unpacked that the list does not name. Not thread-safe.
 */
public final class PackageFile implements AutoCloseable {
    public static final long MAX_BYTES = 256L << 20;

    private static final long MAX_UNPACKED_BYTES = 1L << 30;
    private static final int MAX_FILES = 4096;
    private static final int MAX_LIST_BYTES = 2 << 20;
    private static final String CHECKSUMS_FILE = "SHA256SUMS";
    private static final String SIGNATURE_FILE = "SHA256SUMS.sig";
    private static final Pattern CHECKSUM_LINE_PATTERN = Pattern.compile("([0-9a-f]{64}) [ *](?:\\./)?(.+)");

    private final ZipFile zip;
    private final byte[] checksums;
    private final byte[] signature;
    private final Map<String, String> digestsByPath = new LinkedHashMap<>();
    private final PackageManifest manifest;

    private PackageFile(ZipFile zip) throws IOException {
        this.zip = zip;
        if (zip.getEntry(CHECKSUMS_FILE) == null || zip.getEntry(SIGNATURE_FILE) == null) {
            throw invalid("it is not signed");
        }
        this.checksums = readEntry(CHECKSUMS_FILE, MAX_LIST_BYTES);
        this.signature = readEntry(SIGNATURE_FILE, 64);
        for (String line : new String(checksums, UTF_8).lines().toList()) {
            Matcher parts = CHECKSUM_LINE_PATTERN.matcher(line);
            if (!parts.matches()
                    || !isValidPath(parts.group(2))
                    || digestsByPath.put(parts.group(2), parts.group(1)) != null
                    || digestsByPath.size() > MAX_FILES) {
                throw invalid(CHECKSUMS_FILE + " has a wrong line: " + LogSanitizer.of(line, 200));
            }
        }
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        var _ = copyVerified(PackageManifest.FILE_NAME, text, PackageManifest.MAX_BYTES);
        this.manifest = PackageManifest.parse(text.toString(UTF_8));
        requireProgramFile(manifest, digestsByPath.keySet());
    }

    /** Thrown for a malformed or tampered package. */
    public static final class InvalidPackage extends IOException {
        private static final long serialVersionUID = 1;

        private InvalidPackage(String reason) {
            super(reason);
        }
    }

    private static InvalidPackage invalid(String reason) {
        return new InvalidPackage(reason);
    }

    /**
     * Opens a package and reads its manifest, without checking the signature.
     *
     * @throws InvalidPackage if the file is not a package
     */
    public static PackageFile open(Path file) throws IOException {
        if (Files.size(file) > MAX_BYTES) {
            throw invalid("it has more than " + (MAX_BYTES >> 20) + " MiB");
        }
        @Nullable ZipFile zip = null;
        try {
            zip = new ZipFile(file.toFile());
            return new PackageFile(zip);
        } catch (IOException | IllegalArgumentException e) {
            if (zip != null) {
                zip.close();
            }
            throw e instanceof ZipException || e instanceof EOFException || e instanceof IllegalArgumentException
                    ? invalid("it is not a package: " + ErrorText.of(e))
                    : (IOException) e;
        }
    }

    /** Whether a path is allowed in a package: plain ASCII that cannot escape the package's folder. */
    static boolean isValidPath(String path) {
        return path.matches("[\\w.+@=/-]{1,255}")
                && Stream.of(path.split("/", -1)).noneMatch(Set.of("", ".", "..")::contains);
    }

    private static void requireProgramFile(PackageManifest manifest, Set<String> files) throws InvalidPackage {
        String first = switch (manifest.code()) {
            case PackageManifest.Confined program -> program.command().getFirst();
            case PackageManifest.WholeAgent agent -> agent.command().getFirst();
            case PackageManifest.PartOfAgent _ -> PackageManifest.JAVA_COMMAND;
        };
        if (!first.equals(PackageManifest.JAVA_COMMAND) && !files.contains(first)) {
            throw invalid("its program " + first + " is not among its files");
        }
    }

    public PackageManifest manifest() {
        return manifest;
    }

    /** Whether the package is signed by one of these keys. */
    public boolean isSignedBy(List<PublicKey> keys) {
        return keys.stream().anyMatch(key -> VendorKeys.verify(key, checksums, signature));
    }

    /** Whether the package unpacked in {@code folder} is signed by one of these keys. */
    public static boolean isSignedBy(Path folder, List<PublicKey> keys) throws IOException {
        byte[] checksums = Files.readAllBytes(folder.resolve(CHECKSUMS_FILE));
        byte[] signature = Files.readAllBytes(folder.resolve(SIGNATURE_FILE));
        return keys.stream().anyMatch(key -> VendorKeys.verify(key, checksums, signature));
    }

    /**
     * Checks every file against the digest list.
     *
     * @throws InvalidPackage on a mismatch
     */
    public void verify() throws IOException {
        long left = MAX_UNPACKED_BYTES;
        for (String path : digestsByPath.keySet()) {
            left -= copyVerified(path, OutputStream.nullOutputStream(), left);
        }
    }

    /**
     * Durably extracts the files into a new folder, and makes them executable.
     *
     * @throws InvalidPackage if a file does not match its digest
     */
    public void unpack(Path folder) throws IOException {
        long left = MAX_UNPACKED_BYTES;
        for (String path : digestsByPath.keySet()) {
            Path file = folder.resolve(path);
            Files.createDirectories(file.resolveSibling(""));
            try (FileOutputStream out = new FileOutputStream(file.toFile())) {
                left -= copyVerified(path, out, left);
                Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("r-x------"));
                // A JVM's class cache is valid only if the jars keep their modification time.
                Files.setLastModifiedTime(file, entry(path).getLastModifiedTime());
                out.getFD().sync();
            }
        }
        DurableFile.write(folder.resolve(CHECKSUMS_FILE), checksums);
        DurableFile.write(folder.resolve(SIGNATURE_FILE), signature);
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path below : all.filter(Files::isDirectory).toList()) {
                DurableFile.syncFolder(below);
            }
        }
    }

    private ZipEntry entry(String path) throws InvalidPackage {
        ZipEntry entry = zip.getEntry(path);
        if (entry == null) {
            throw invalid("it lacks its file " + path);
        }
        return entry;
    }

    private byte[] readEntry(String path, int maxBytes) throws IOException {
        try (InputStream in = zip.getInputStream(entry(path))) {
            return in.readNBytes(maxBytes);
        }
    }

    private long copyVerified(String path, OutputStream out, long maxBytes) throws IOException {
        MessageDigest digest = Sha256.newDigest();
        long bytes = 0;
        try (InputStream in = zip.getInputStream(entry(path))) {
            byte[] buffer = new byte[1 << 16];
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                bytes += read;
                if (bytes > maxBytes) {
                    throw invalid("it is too large, at its file " + path);
                }
                digest.update(buffer, 0, read);
                out.write(buffer, 0, read);
            }
        } catch (ZipException | EOFException e) {
            throw invalid("its file " + path + " is damaged: " + e.getMessage());
        }
        if (!HexFormat.of().formatHex(digest.digest()).equals(digestsByPath.get(path))) {
            throw invalid("its file " + path + " is not what the vendor has signed");
        }
        return bytes;
    }

    /**
     * Writes a signed package of all files in a folder, following symlinks.
     *
     * @param out is not closed
     * @throws InvalidPackage if the folder cannot be packaged, for example because it contains the private key
     */
    public static void pack(Path folder, PrivateKey key, OutputStream out) throws IOException {
        SortedMap<String, Path> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(folder, FileVisitOption.FOLLOW_LINKS)) {
            all.filter(Files::isRegularFile)
                    .forEach(file -> files.put(folder.relativize(file).toString(), file));
        }
        files.keySet().removeAll(Set.of(CHECKSUMS_FILE, SIGNATURE_FILE));
        requireProgramFile(
                PackageManifest.parse(Files.readString(folder.resolve(PackageManifest.FILE_NAME))), files.keySet());
        String secret = JoinToken.digest(Pem.text(key));
        StringBuilder checksums = new StringBuilder();
        ZipOutputStream zip = new ZipOutputStream(out);
        for (Map.Entry<String, Path> file : files.entrySet()) {
            String digest = JoinToken.digest(file.getValue());
            if (digest.equals(secret)) {
                throw invalid(file.getKey() + " is the private key; keep it outside the folder");
            }
            if (!isValidPath(file.getKey())) {
                throw invalid(file.getKey() + " has characters other than letters, digits and _.+@=-");
            }
            checksums.append(digest).append("  ").append(file.getKey()).append('\n');
            zip.putNextEntry(
                    new ZipEntry(file.getKey()).setLastModifiedTime(Files.getLastModifiedTime(file.getValue())));
            Files.copy(file.getValue(), zip);
        }
        byte[] signed = checksums.toString().getBytes(UTF_8);
        FileTime time = Files.getLastModifiedTime(folder.resolve(PackageManifest.FILE_NAME));
        zip.putNextEntry(new ZipEntry(CHECKSUMS_FILE).setLastModifiedTime(time));
        zip.write(signed);
        zip.putNextEntry(new ZipEntry(SIGNATURE_FILE).setLastModifiedTime(time));
        zip.write(VendorKeys.sign(key, signed));
        zip.finish();
    }

    @Override
    public void close() throws IOException {
        zip.close();
    }
}
