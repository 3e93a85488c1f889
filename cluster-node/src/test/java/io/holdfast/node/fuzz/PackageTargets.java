package io.holdfast.node.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.packages.AdminStatement;
import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.packages.PackageFile;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.agent.packages.VendorKeys;
import io.holdfast.agent.packages.VendorTrustStatement;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Release;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The parsers of what vendors write, and of what nodes bring an agent about it. */
final class PackageTargets {
    private static final Path EXAMPLE = Path.of("../media-agent/examples/tar");

    private PackageTargets() {}

    static void addTo(List<Target> targets, Path temp) throws IOException {
        KeyPair vendor = VendorKeys.generate();
        ByteArrayOutputStream zip = new ByteArrayOutputStream();
        PackageFile.pack(EXAMPLE, vendor.getPrivate(), zip);
        Release one = new Release(1, 0, 0);
        MethodRollout rollout = MethodRollout.none("tar")
                .withPackage(new MethodRollout.Item(one, "acme", List.of("linux-x64"), "0".repeat(64), 7))
                .rolledBack(Optional.of(one))
                .withStagedVersion(new Release(1, 1, 0), 5, List.of());
        VendorTrustStatement trust = new VendorTrustStatement("acme", 1, List.of(vendor.getPublic()));
        targets.add(texts(
                "method-manifest",
                text -> PackageManifest.parse(text).describeAccess(),
                Files.readString(EXAMPLE.resolve(PackageManifest.FILE_NAME))));
        targets.add(texts(
                "statement",
                text -> AdminStatement.parse(text).summary(),
                rollout.json().print(),
                trust.json().print()));
        targets.add(texts("vendor-key", VendorKeys::ofPem, VendorKeys.pem(vendor.getPublic())));
        targets.add(new Target(
                "package",
                List.of(zip.toByteArray()),
                Optional.empty(),
                bytes -> {
                    try (PackageFile file = PackageFile.open(Files.write(temp.resolve("package.zip"), bytes))) {
                        file.isSignedBy(trust.keys());
                        file.verify();
                    }
                },
                Set.of(PackageFile.InvalidPackage.class)));
    }

    private static Target texts(String name, Consumer<String> parser, String... samples) {
        return new Target(
                name,
                Stream.of(samples).map(sample -> sample.getBytes(UTF_8)).toList(),
                Optional.empty(),
                bytes -> parser.accept(new String(bytes, UTF_8)),
                Set.of(FormatException.class));
    }
}
