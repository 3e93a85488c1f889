package io.holdfast.agent.packages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.StoreException;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.pki.Pem;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Packages, good and bad. */
class PackageFileTest {
    static final Path EXAMPLE = Path.of("../../media-agent/examples/tar");

    @TempDir
    Path dir;

    private final KeyPair vendor = VendorKeys.generate();

    /** The example's package, with some entries changed. */
    private Path changed(Consumer<Map<String, byte[]>> change) throws IOException {
        ByteArrayOutputStream good = new ByteArrayOutputStream();
        PackageFile.pack(EXAMPLE, vendor.getPrivate(), good);
        Map<String, byte[]> entries = new LinkedHashMap<>();
        try (var in = new java.util.zip.ZipInputStream(new ByteArrayInputStream(good.toByteArray()))) {
            for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                entries.put(entry.getName(), in.readAllBytes());
            }
        }
        change.accept(entries);
        Path file = Files.createTempFile(dir, "package", ".zip");
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(file))) {
            for (Map.Entry<String, byte[]> entry : entries.entrySet()) {
                out.putNextEntry(new ZipEntry(entry.getKey()));
                out.write(entry.getValue());
            }
        }
        return file;
    }

    private void unpack(Path file) throws IOException {
        try (PackageFile open = PackageFile.open(file)) {
            open.unpack(Files.createTempDirectory(dir, "unpacked"));
        }
    }

    @Test
    void onlyWhatIsSignedIsUnpacked() throws IOException {
        try (PackageFile file = PackageFile.open(changed(all -> all.put("more", new byte[1])))) {
            assertThat(file.manifest().title()).isEqualTo("tar 1.0");
            assertThat(file.isSignedBy(VendorKeys.ofPem(VendorKeys.pem(vendor.getPublic()))))
                    .isTrue();
            assertThat(file.isSignedBy(List.of(VendorKeys.generate().getPublic())))
                    .isFalse();
            file.unpack(dir.resolve("here"));
        }
        assertThat(dir.resolve("here/tar-method")).isExecutable();
        assertThat(dir.resolve("here/more")).doesNotExist();
    }

    @Test
    void whatIsUnsignedOrChangedOrLeadsOutIsRefused() {
        assertThatThrownBy(() -> unpack(changed(all -> all.remove("SHA256SUMS.sig"))))
                .hasMessage("it is not signed");
        assertThatThrownBy(() -> unpack(changed(all -> all.put("tar-method", new byte[1]))))
                .hasMessage("its file tar-method is not what the vendor has signed");
        assertThatThrownBy(() -> unpack(changed(all -> all.put("method.json", new byte[1 << 20]))))
                .hasMessageContaining("too large");
        for (String path : List.of("../x", "/x", "a/../../x")) {
            byte[] line = ("0".repeat(64) + "  " + path).getBytes(UTF_8);
            assertThatThrownBy(() -> unpack(changed(all -> all.put("SHA256SUMS", line))))
                    .hasMessageContaining("a wrong line");
        }
        assertThatThrownBy(() -> unpack(EXAMPLE.resolve("method.json"))).hasMessageContaining("not a package");
    }

    @Test
    void aPrivateKeyIsNotPackedAndAClustersKeyIsNoVendors() throws IOException {
        for (String name : List.of("method.json", "tar-method")) {
            Files.copy(EXAMPLE.resolve(name), dir.resolve(name));
        }
        Pem.writeKey(dir.resolve("acme.key"), vendor.getPrivate());

        assertThatThrownBy(() -> PackageFile.pack(dir, vendor.getPrivate(), OutputStream.nullOutputStream()))
                .hasMessageContaining("acme.key is the private key");
        assertThatThrownBy(() -> VendorKeys.ofPem(
                        VendorKeys.pem(EcKeys.generate(new SecureRandom()).getPublic())))
                .hasMessageContaining("Ed25519");
    }

    @Test
    void aManifestSaysNothingThatWouldBeIgnored() throws IOException {
        String good = Files.readString(EXAMPLE.resolve("method.json"));

        assertThatThrownBy(() -> PackageManifest.parse(good.replace("owners", "owner")))
                .hasMessageContaining("[owner]");
        assertThatThrownBy(() -> PackageManifest.parse(good.replace("\"tar-method\"", "\"/bin/tar\"")))
                .hasMessageContaining("a file of the package");
        assertThatThrownBy(() -> PackageManifest.parse(good.replace("\"stream\"", "\"class\"")))
                .as("a class, or a program")
                .hasMessageContaining("[program]");
    }

    @Test
    void aFolderTakesPartsTwiceAndNoWrongBytes() throws IOException {
        PackageFileStore folder = new PackageFileStore(dir.resolve("folder"));
        String sha256 = JoinToken.digest("abcd");

        assertThat(folder.receive(sha256, 4, 0, "ab".getBytes(UTF_8))).isEqualTo(2);
        assertThat(folder.receive(sha256, 4, 0, "ab".getBytes(UTF_8))).isEqualTo(2);
        assertThatThrownBy(() -> folder.receive(sha256, 4, 2, "xx".getBytes(UTF_8)))
                .isInstanceOf(StoreException.Corrupt.class);
        assertThat(folder.has(sha256)).isFalse();
        assertThat(folder.receive(sha256, 4, 0, "abcd".getBytes(UTF_8))).isEqualTo(4);

        Instant later = Instant.now().plus(Duration.ofDays(2));
        folder.retain(Set.of(sha256), later, Duration.ofDays(1));
        folder.retain(Set.of(), later, Duration.ofDays(1));
        assertThat(folder.verifyOrDelete(sha256)).isTrue();
        folder.retain(Set.of(), later.plus(Duration.ofDays(2)), Duration.ofDays(1));
        assertThat(folder.has(sha256)).isFalse();
    }
}
