package io.holdfast.node.cli.methods;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.packages.PackageFile;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.agent.packages.VendorKeys;
import io.holdfast.agent.packages.VendorTrustStatement;
import io.holdfast.common.DurableFile;
import io.holdfast.common.InputFiles;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JsonOption;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Resource;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.Pem;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands for vendor keys: two for administrators, and two for vendors that work without a cluster. */
final class VendorCommands {
    private VendorCommands() {}

    private static String requireValidName(String name) {
        return PackageManifest.parseName(new JsonView(Json.of(name), "vendor " + name));
    }

    /** Parses a file's public keys. If it is the private key file from {@code keygen}, the error names the right file. */
    static List<PublicKey> publicKeys(Path file, String text) {
        if (text.contains("PRIVATE KEY") && !text.contains("BEGIN PUBLIC KEY")) {
            throw CliException.usage(
                    file + " is a private key, which stays with its vendor; nothing was changed.",
                    "Name the public one: holdfast method trust "
                            + (file.toString().endsWith(".key")
                                    ? file.toString().replaceFirst("key$", "pem")
                                    : "VENDOR.pem"));
        }
        return VendorKeys.ofPem(text);
    }

    @Command(
            name = "trust",
            description = {
                "Trust a vendor's key: packages that it has signed can be added, and agents take them.",
                "The file's keys replace those that the vendor had. Agents remove what the others have signed."
            },
            footer = {"", "Example: holdfast method trust acme.pem"})
    static final class Trust extends ApiCommand {

        @Parameters(index = "0", paramLabel = "VENDOR.pem", description = "The vendor's public keys.")
        private @Nullable Path file;

        @Option(
                names = "--name",
                paramLabel = "VENDOR",
                description = "The vendor name in its packages. Default: the file's name, up to a dot.")
        private @Nullable String name;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            Path path = Objects.requireNonNull(file);
            String vendor = requireValidName(
                    name != null ? name : String.valueOf(path.getFileName()).replaceFirst("\\..*", ""));
            List<PublicKey> keys = publicKeys(path, InputFiles.readText(path));
            MethodStatementClient repository = new MethodStatementClient(cluster);
            boolean drops = !keys.containsAll(repository.trustedKeys(vendor));
            Saved<VendorTrustStatement> saved = repository.trust(vendor, keys);
            String keyWarning = drops ? "! It had another key. Agents remove the packages of that one.\n" : "";
            output.printSaved(
                    saved.with(MethodCommand.Vendor.of(saved.result(), null)),
                    "Vendor %s is %s.\n%s".formatted(vendor, saved.result().summary(), keyWarning));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "distrust",
            description = "Stop trusting a vendor. Agents remove its packages and accept no new ones.",
            footer = {"", "Example: holdfast method distrust acme"})
    static final class Distrust extends ApiCommand {
        @Parameters(index = "0", paramLabel = "VENDOR", description = "Its name.")
        private String name = "";

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            MethodStatementClient repository = new MethodStatementClient(cluster);
            if (repository.entry(Resource.Type.VENDOR, name).isEmpty()) {
                throw CliException.failed("There is no vendor " + name + ".", "See: holdfast method list");
            }
            confirmation.require(
                    cluster,
                    "Every agent will remove the packages of %s, and backups that need them will fail.".formatted(name),
                    output);
            Saved<VendorTrustStatement> saved = repository.trust(name, List.of());
            output.printSaved(
                    saved.with(MethodCommand.Vendor.of(saved.result(), null)),
                    "Vendor " + name + " is no longer trusted.");
            return ExitCode.DONE;
        }
    }

    /** Base class of the commands that work without a cluster. */
    abstract static class Local implements Callable<Integer> {
        @Mixin
        private JsonOption json = new JsonOption();

        int printResult(Map<String, String> result, String text) {
            json.output().result(new TreeMap<>(result), text);
            return ExitCode.DONE;
        }

        static void requireAbsent(Path file) {
            if (Files.exists(file)) {
                throw CliException.failed(file + " already exists.", "Move it away first.");
            }
        }
    }

    @Command(
            name = "keygen",
            description =
                    "For vendors: make VENDOR.key, which signs packages, and VENDOR.pem, which administrators trust.",
            footer = {"", "Example: holdfast method keygen acme"})
    static final class Keygen extends Local {
        @Parameters(index = "0", paramLabel = "VENDOR", description = "Lower-case letters, digits and '-'.")
        private String name = "";

        @Option(names = "--dir", paramLabel = "DIR", description = "Where to write. Default: here.")
        private Path dir = Path.of("");

        @Override
        public Integer call() throws IOException {
            Path secret = dir.resolve(requireValidName(name) + ".key");
            Path open = dir.resolve(name + ".pem");
            requireAbsent(secret);
            requireAbsent(open);
            KeyPair pair = VendorKeys.generate();
            Pem.writeKey(secret, pair.getPrivate());
            DurableFile.write(open, VendorKeys.pem(pair.getPublic()).getBytes(UTF_8));
            String fingerprint = VendorKeys.fingerprint(pair.getPublic());
            return printResult(
                    Map.of("key", secret.toString(), "pem", open.toString(), "fingerprint", fingerprint),
                    "Keep %s secret, and away from the cluster.\nPublish %s and its fingerprint, %s."
                            .formatted(secret, open, fingerprint));
        }
    }

    @Command(
            name = "sign",
            description = "For vendors: make a signed package of a folder that has a method.json.",
            footer = {"", "Example: holdfast method sign tar --key acme.key"})
    static final class Sign extends Local {
        @Parameters(index = "0", paramLabel = "DIR", description = "All its files go into the package.")
        private Path dir = Path.of("");

        @Option(names = "--key", required = true, paramLabel = "FILE", description = "The vendor's private key.")
        private Path key = Path.of("");

        @Option(names = "--out", paramLabel = "FILE", description = "Default: NAME-VERSION.zip, here.")
        private @Nullable Path out;

        @Override
        public Integer call() throws IOException {
            byte[] saved = InputFiles.read(dir.resolve(PackageManifest.FILE_NAME));
            String text = InputFiles.decode(
                    saved, dir.resolve(PackageManifest.FILE_NAME).toString());
            if (!text.lines()
                    .toList()
                    .equals(new String(saved, StandardCharsets.UTF_8).lines().toList())) {
                // The file is signed as it is, and agents read it as UTF-8.
                throw CliException.usage(
                        dir.resolve(PackageManifest.FILE_NAME) + " is not plain UTF-8.",
                        "Save it as UTF-8 without a byte order mark.");
            }
            PackageManifest manifest = PackageManifest.parse(text);
            Path file = out != null ? out : Path.of(manifest.name() + "-" + manifest.version() + ".zip");
            requireAbsent(file);
            if (file.toAbsolutePath()
                    .normalize()
                    .startsWith(dir.toAbsolutePath().normalize())) {
                throw CliException.usage(
                        "The package would be written inside its own source folder.", "Name another place with --out.");
            }
            PrivateKey secret = Pem.readKey(key);
            boolean whole = false;
            try {
                try (OutputStream bytes = new BufferedOutputStream(Files.newOutputStream(file))) {
                    PackageFile.pack(dir, secret, bytes);
                }
                try (PackageFile made = PackageFile.open(file)) {
                    made.verify();
                }
                whole = true;
            } catch (PackageFile.InvalidPackage e) {
                throw CliException.usage(dir + " cannot be packaged: " + e.getMessage() + ".", "Correct the folder.");
            } finally {
                if (!whole) {
                    Files.deleteIfExists(file);
                }
            }
            return printResult(
                    Map.of("file", file.toString(), "sha256", JoinToken.digest(file)),
                    "Wrote %s: %s of %s, %s. It may access: %s."
                            .formatted(
                                    file,
                                    manifest.title(),
                                    manifest.vendor(),
                                    CliFormat.bytes(Files.size(file)),
                                    manifest.describeAccess()));
        }
    }
}
