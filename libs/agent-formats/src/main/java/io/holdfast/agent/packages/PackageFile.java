package io.holdfast.agent.packages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.common.LogSanitizer;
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
import java.security.NoSuchAlgorithmException;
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

    private static final long MAX_UNPACKED = 1L << 30;
    private static final int MAX_FILES = 4096;
    private static final int MAX_LIST_BYTES = 2 << 20;
    private static final String SUMS = "SHA256SUMS";
    private static final String SIGNATURE = "SHA256SUMS.sig";
    private static final Pattern LINE = Pattern.compile("([0-9a-f]{64}) [ *](?:\\./)?(.+)");

    private final ZipFile zip;
    private final byte[] list;
    private final byte[] signature;
    private final Map<String, String> digests = new LinkedHashMap<>();
    private final PackageManifest manifest;

    private PackageFile(ZipFile zip) throws IOException {
        this.zip = zip;
        if (zip.getEntry(SUMS) == null || zip.getEntry(SIGNATURE) == null) {
            throw bad("it is not signed");
        }
        this.list = small(SUMS, MAX_LIST_BYTES);
        this.signature = small(SIGNATURE, 64);
        for (String line : new String(list, UTF_8).lines().toList()) {
            Matcher parts = LINE.matcher(line);
            if (!parts.matches()
                    || !isPath(parts.group(2))
                    || digests.put(parts.group(2), parts.group(1)) != null
                    || digests.size() > MAX_FILES) {
                throw bad(SUMS + " has a wrong line: " + LogSanitizer.of(line, 200));
            }
        }
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        var _ = copy(PackageManifest.FILE, text, PackageManifest.MAX_BYTES);
        this.manifest = PackageManifest.parse(text.toString(UTF_8));
        requireCode(manifest, digests.keySet());
    }

    /** Thrown for a malformed or tampered package. */
    public static final class InvalidPackage extends IOException {
        private static final long serialVersionUID = 1;

        private InvalidPackage(String why) {
            super(why);
        }
    }

    private static InvalidPackage bad(String why) {
        return new InvalidPackage(why);
    }

    /**
     * Opens a package and reads its manifest, without checking the signature.
     *
     * @throws InvalidPackage if the file is not a package
     */
    public static PackageFile open(Path file) throws IOException {
        if (Files.size(file) > MAX_BYTES) {
            throw bad("it has more than " + (MAX_BYTES >> 20) + " MiB");
        }
        @Nullable ZipFile zip = null;
        try {
            zip = new ZipFile(file.toFile());
            return new PackageFile(zip);
        } catch (IOException | IllegalArgumentException e) {
            if (zip != null) {
                zip.close();
            }
            throw e instanceof ZipException
                            || e instanceof EOFException
                            || e instanceof IllegalArgumentException
                    ? bad("it is not a package: " + ErrorText.of(e))
                    : (IOException) e;
        }
    }

    /** Whether a path is allowed in a package: plain ASCII that cannot escape the package's folder. */
    static boolean isPath(String path) {
        return path.matches("[\\w.+@=/-]{1,255}")
                && Stream.of(path.split("/", -1)).noneMatch(Set.of("", ".", "..")::contains);
    }

    private static void requireCode(PackageManifest manifest, Set<String> files)
            throws InvalidPackage {
        String first =
                switch (manifest.code()) {
                    case PackageManifest.Confined program -> program.command().getFirst();
                    case PackageManifest.WholeAgent agent -> agent.command().getFirst();
                    case PackageManifest.PartOfAgent _ -> PackageManifest.JAVA;
                };
        if (!first.equals(PackageManifest.JAVA) && !files.contains(first)) {
            throw bad("its program " + first + " is not among its files");
        }
    }

    public PackageManifest manifest() {
        return manifest;
    }

    /** Whether the package is signed by one of these keys. */
    public boolean isSignedBy(List<PublicKey> keys) {
        return keys.stream().anyMatch(key -> VendorKeys.signs(key, list, signature));
    }

    /** Whether the package unpacked in {@code folder} is signed by one of these keys. */
    public static boolean isSignedBy(Path folder, List<PublicKey> keys) throws IOException {
        byte[] list = Files.readAllBytes(folder.resolve(SUMS));
        byte[] signature = Files.readAllBytes(folder.resolve(SIGNATURE));
        return keys.stream().anyMatch(key -> VendorKeys.signs(key, list, signature));
    }

    /**
     * Checks every file against the digest list.
     *
     * @throws InvalidPackage on a mismatch
     */
    public void verify() throws IOException {
        long left = MAX_UNPACKED;
        for (String path : digests.keySet()) {
            left -= copy(path, OutputStream.nullOutputStream(), left);
        }
    }

    /**
     * Durably extracts the files into a new folder, and makes them executable.
     *
     * @throws InvalidPackage if a file does not match its digest
     */
    public void unpack(Path folder) throws IOException {
        long left = MAX_UNPACKED;
        for (String path : digests.keySet()) {
            Path file = folder.resolve(path);
            Files.createDirectories(file.resolveSibling(""));
            try (FileOutputStream out = new FileOutputStream(file.toFile())) {
                left -= copy(path, out, left);
                Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("r-x------"));
                // A JVM's class cache is valid only if the jars keep their modification time.
                Files.setLastModifiedTime(file, entry(path).getLastModifiedTime());
                out.getFD().sync();
            }
        }
        DurableFile.write(folder.resolve(SUMS), list);
        DurableFile.write(folder.resolve(SIGNATURE), signature);
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path below : all.filter(Files::isDirectory).toList()) {
                DurableFile.syncFolder(below);
            }
        }
    }

    private ZipEntry entry(String path) throws InvalidPackage {
        ZipEntry entry = zip.getEntry(path);
        if (entry == null) {
            throw bad("it lacks its file " + path);
        }
        return entry;
    }

    private byte[] small(String path, int most) throws IOException {
        try (InputStream in = zip.getInputStream(entry(path))) {
            return in.readNBytes(most);
        }
    }

    private long copy(String path, OutputStream out, long most) throws IOException {
        MessageDigest digest = sha256();
        long bytes = 0;
        try (InputStream in = zip.getInputStream(entry(path))) {
            byte[] buffer = new byte[1 << 16];
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                bytes += read;
                if (bytes > most) {
                    throw bad("it is too large, at its file " + path);
                }
                digest.update(buffer, 0, read);
                out.write(buffer, 0, read);
            }
        } catch (ZipException | EOFException e) {
            throw bad("its file " + path + " is damaged: " + e.getMessage());
        }
        if (!HexFormat.of().formatHex(digest.digest()).equals(digests.get(path))) {
            throw bad("its file " + path + " is not what the vendor has signed");
        }
        return bytes;
    }

    static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("This JDK lacks SHA-256", e);
        }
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
        files.keySet().removeAll(Set.of(SUMS, SIGNATURE));
        requireCode(
                PackageManifest.parse(Files.readString(folder.resolve(PackageManifest.FILE))),
                files.keySet());
        String secret = JoinToken.digest(Pem.text(key));
        StringBuilder list = new StringBuilder();
        ZipOutputStream zip = new ZipOutputStream(out);
        for (Map.Entry<String, Path> file : files.entrySet()) {
            String digest = JoinToken.digest(file.getValue());
            if (digest.equals(secret)) {
                throw bad(file.getKey() + " is the private key; keep it outside the folder");
            }
            if (!isPath(file.getKey())) {
                throw bad(file.getKey() + " has characters other than letters, digits and _.+@=-");
            }
            list.append(digest).append("  ").append(file.getKey()).append('\n');
            zip.putNextEntry(
                    new ZipEntry(file.getKey())
                            .setLastModifiedTime(Files.getLastModifiedTime(file.getValue())));
            Files.copy(file.getValue(), zip);
        }
        byte[] signed = list.toString().getBytes(UTF_8);
        FileTime time = Files.getLastModifiedTime(folder.resolve(PackageManifest.FILE));
        zip.putNextEntry(new ZipEntry(SUMS).setLastModifiedTime(time));
        zip.write(signed);
        zip.putNextEntry(new ZipEntry(SIGNATURE).setLastModifiedTime(time));
        zip.write(VendorKeys.sign(key, signed));
        zip.finish();
    }

    @Override
    public void close() throws IOException {
        zip.close();
    }
}
