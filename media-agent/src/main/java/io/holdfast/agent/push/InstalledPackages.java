package io.holdfast.agent.push;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.files.TreeRemoval;
import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.packages.PackageFile;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.agent.packages.VendorTrustStatement;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The installed packages in an agent's folder {@code methods}. Every change is durable when it returns. The {@link PushedAgentLauncher}
 * of an older release reads this folder too, so its layout is fixed. Not thread-safe.
 *
 * <pre>
 * statements/vendor acme   the newest statement about each vendor and method
 * packages/SHA256/         a package, unpacked
 * installed/NAME           the digest of a method's package; for the agent, followed by the previous one
 * failed/SHA256            why this agent did not start
 * </pre>
 */
final class InstalledPackages {
    private static final Logger log = LoggerFactory.getLogger(InstalledPackages.class);

    private final Path home;
    private final Map<String, SignedAdminStatement> statements = new TreeMap<>();
    private final Map<String, List<Unpacked>> methods = new TreeMap<>();

    /** A package unpacked on the local disk. */
    record Unpacked(String sha256, PackageManifest manifest, Path folder) {}

    /** Loads the folder. Damaged files are treated as missing, so a node pushes them again. */
    InstalledPackages(Path dataDir) throws IOException {
        this.home = home(dataDir);
        for (Path file : files("statements")) {
            try {
                SignedAdminStatement one = SignedAdminStatement.parse(Files.readString(file));
                statements.put(one.statement().subject(), one);
            } catch (IOException | FormatException e) {
                log.warn("{} is skipped: {}", file, e.getMessage());
            }
        }
        for (Path file : files("installed")) {
            try {
                List<Unpacked> all = new ArrayList<>();
                for (String sha256 : Files.readAllLines(file)) {
                    all.add(unpacked(dataDir, sha256));
                }
                all.stream().findFirst().ifPresent(p -> methods.put(p.manifest().name(), all));
            } catch (IOException | IllegalArgumentException e) {
                log.warn("{} is skipped: {}", file, e.toString());
            }
        }
    }

    static Unpacked unpacked(Path dataDir, String sha256) throws IOException {
        Path folder = home(dataDir).resolve("packages").resolve(sha256);
        String manifest = Files.readString(folder.resolve(PackageManifest.FILE));
        return new Unpacked(sha256, PackageManifest.parse(manifest), folder);
    }

    static Path home(Path dataDir) {
        return dataDir.toAbsolutePath().resolve("methods");
    }

    private List<Path> files(String folder) throws IOException {
        if (!Files.isDirectory(home.resolve(folder))) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(home.resolve(folder))) {
            return files.filter(file -> !file.toString().endsWith(".tmp")).toList();
        }
    }

    /** Returns the path of a file, after durably creating its folder if necessary. */
    private Path place(String folder, String name) throws IOException {
        if (!Files.isDirectory(home.resolve(folder))) {
            Files.createDirectories(home.resolve(folder));
            DurableFile.syncFolder(home);
            DurableFile.syncParent(home);
        }
        return home.resolve(folder).resolve(name);
    }

    private Path folder(String sha256) {
        return home.resolve("packages").resolve(sha256);
    }

    Collection<SignedAdminStatement> statements() {
        return statements.values();
    }

    Optional<SignedAdminStatement> statement(Resource.Type type, String name) {
        return Optional.ofNullable(statements.get(type.word() + " " + name));
    }

    MethodRollout rollout(String method) {
        return statement(Resource.Type.METHOD, method)
                .map(one -> (MethodRollout) one.statement())
                .orElse(MethodRollout.none(method));
    }

    List<PublicKey> keys(String vendor) {
        return statement(Resource.Type.VENDOR, vendor)
                .map(one -> ((VendorTrustStatement) one.statement()).keys())
                .orElse(List.of());
    }

    void keep(SignedAdminStatement one) throws IOException {
        String subject = one.statement().subject();
        DurableFile.write(place("statements", subject), one.print().getBytes(UTF_8));
        statements.put(subject, one);
    }

    Set<String> names() {
        return new TreeSet<>(methods.keySet());
    }

    /** The packages of a method, the newest first. */
    List<Unpacked> packages(String method) {
        return methods.getOrDefault(method, List.of());
    }

    /** Unpacks a package unless it is already installed. Does not assign it to a method. */
    Unpacked unpack(String sha256, PackageFile file) throws IOException {
        Path folder = place("packages", sha256);
        if (methods.values().stream()
                .flatMap(List::stream)
                .noneMatch(p -> p.sha256().equals(sha256))) {
            Path fresh = place("packages", "new");
            TreeRemoval.remove(fresh);
            file.unpack(fresh);
            TreeRemoval.remove(folder);
            Files.move(fresh, folder, StandardCopyOption.ATOMIC_MOVE);
            DurableFile.syncParent(folder);
        }
        return new Unpacked(sha256, file.manifest(), folder);
    }

    /** Replaces a method's packages. An empty list uninstalls the method. */
    void set(String method, List<Unpacked> packages) throws IOException {
        Path file = place("installed", method);
        if (packages.isEmpty()) {
            Files.deleteIfExists(file);
            DurableFile.syncParent(file);
            methods.remove(method);
        } else {
            String lines =
                    packages.stream().map(p -> p.sha256() + "\n").collect(Collectors.joining());
            DurableFile.write(file, lines.getBytes(UTF_8));
            methods.put(method, packages);
        }
    }

    /** Deletes packages that neither a method nor the running agent uses. Must not be called while a job runs. */
    void sweep(String running) throws IOException {
        Set<Path> used = new HashSet<>(Set.of(folder(running)));
        methods.values().forEach(all -> all.forEach(one -> used.add(one.folder())));
        for (Path folder : files("packages")) {
            if (!used.contains(folder)) {
                TreeRemoval.remove(folder);
            }
        }
    }

    /** The newest agent that has not failed. */
    Optional<Unpacked> agent() {
        return packages(PackageManifest.AGENT).stream()
                .filter(one -> Files.notExists(failed(one.sha256())))
                .findFirst();
    }

    /** Whether the package should replace the built-in version. Keeps an older package from undoing a manual upgrade. */
    boolean outranks(Unpacked one, String builtIn) {
        PackageManifest manifest = one.manifest();
        return Release.parse(builtIn)
                .map(own ->
                        !own.equals(manifest.version())
                                && !rollout(manifest.name()).isDowngrade(own, manifest.version()))
                .orElse(true);
    }

    private Path failed(String sha256) {
        return home.resolve("failed").resolve(sha256);
    }

    Optional<String> failure(Unpacked agent) throws IOException {
        Path file = failed(agent.sha256());
        return Files.exists(file) ? Optional.of(Files.readString(file)) : Optional.empty();
    }

    void fail(Unpacked agent, String why) throws IOException {
        DurableFile.write(place("failed", agent.sha256()), why.getBytes(UTF_8));
    }

    /** Clears an agent package's failure, so that it is tried again. */
    void forgive(Unpacked agent) throws IOException {
        Files.deleteIfExists(failed(agent.sha256()));
    }
}
