package io.holdfast.agent.push;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.files.TreeRemoval;
import io.holdfast.agent.packages.HookStatement;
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
 * statements/vendor acme   the newest statement about each vendor, method and hook
 * packages/SHA256/         a package, unpacked
 * installed/NAME           the digest of a method's package; for the agent, followed by the previous one
 * failed/SHA256            why this agent did not start
 * hooks/NAME               see {@link PushedHooks}
 * </pre>
 */
final class InstalledPackages {
    private static final Logger log = LoggerFactory.getLogger(InstalledPackages.class);

    private final Path methodsDir;
    private final Map<String, SignedAdminStatement> statementsBySubject = new TreeMap<>();
    private final Map<String, List<Unpacked>> packagesByMethod = new TreeMap<>();

    /** A package unpacked on the local disk. */
    record Unpacked(String sha256, PackageManifest manifest, Path folder) {}

    /** Loads the folder. Damaged files are treated as missing, so a node pushes them again. */
    InstalledPackages(Path dataDir) throws IOException {
        this.methodsDir = methodsDir(dataDir);
        for (Path file : listFiles("statements")) {
            try {
                SignedAdminStatement signed = SignedAdminStatement.parse(Files.readString(file));
                statementsBySubject.put(signed.statement().subject(), signed);
            } catch (IOException | FormatException e) {
                log.warn("{} is skipped: {}", file, e.getMessage());
            }
        }
        for (Path file : listFiles("installed")) {
            try {
                List<Unpacked> all = new ArrayList<>();
                for (String sha256 : Files.readAllLines(file)) {
                    all.add(readPackage(dataDir, sha256));
                }
                all.stream()
                        .findFirst()
                        .ifPresent(p -> packagesByMethod.put(p.manifest().name(), all));
            } catch (IOException | IllegalArgumentException e) {
                log.warn("{} is skipped: {}", file, e.toString());
            }
        }
    }

    static Unpacked readPackage(Path dataDir, String sha256) throws IOException {
        Path folder = methodsDir(dataDir).resolve("packages").resolve(sha256);
        String manifest = Files.readString(folder.resolve(PackageManifest.FILE_NAME));
        return new Unpacked(sha256, PackageManifest.parse(manifest), folder);
    }

    static Path methodsDir(Path dataDir) {
        return dataDir.toAbsolutePath().resolve("methods");
    }

    private List<Path> listFiles(String folder) throws IOException {
        if (!Files.isDirectory(methodsDir.resolve(folder))) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(methodsDir.resolve(folder))) {
            return files.filter(file -> !file.toString().endsWith(".tmp")).toList();
        }
    }

    /** Returns the path of a file, after durably creating its folder if necessary. */
    private Path prepareFile(String folder, String name) throws IOException {
        if (!Files.isDirectory(methodsDir.resolve(folder))) {
            Files.createDirectories(methodsDir.resolve(folder));
            DurableFile.syncFolder(methodsDir);
            DurableFile.syncParent(methodsDir);
        }
        return methodsDir.resolve(folder).resolve(name);
    }

    private Path packageDir(String sha256) {
        return methodsDir.resolve("packages").resolve(sha256);
    }

    Collection<SignedAdminStatement> statements() {
        return statementsBySubject.values();
    }

    Optional<SignedAdminStatement> statement(Resource.Type type, String name) {
        return Optional.ofNullable(statementsBySubject.get(type.word() + " " + name));
    }

    MethodRollout rollout(String method) {
        return statement(Resource.Type.METHOD, method)
                .map(signed -> (MethodRollout) signed.statement())
                .orElse(MethodRollout.none(method));
    }

    List<HookStatement> hooks() {
        return statements().stream()
                .map(SignedAdminStatement::statement)
                .filter(HookStatement.class::isInstance)
                .map(HookStatement.class::cast)
                .toList();
    }

    List<PublicKey> vendorKeys(String vendor) {
        return statement(Resource.Type.VENDOR, vendor)
                .map(signed -> ((VendorTrustStatement) signed.statement()).keys())
                .orElse(List.of());
    }

    void saveStatement(SignedAdminStatement signed) throws IOException {
        String subject = signed.statement().subject();
        DurableFile.write(prepareFile("statements", subject), signed.toBase64().getBytes(UTF_8));
        statementsBySubject.put(subject, signed);
    }

    Set<String> methodNames() {
        return new TreeSet<>(packagesByMethod.keySet());
    }

    /** The packages of a method, the newest first. */
    List<Unpacked> packages(String method) {
        return packagesByMethod.getOrDefault(method, List.of());
    }

    /** Unpacks a package unless it is already installed. Does not assign it to a method. */
    Unpacked unpack(String sha256, PackageFile file) throws IOException {
        Path folder = prepareFile("packages", sha256);
        if (packagesByMethod.values().stream()
                .flatMap(List::stream)
                .noneMatch(p -> p.sha256().equals(sha256))) {
            Path fresh = prepareFile("packages", "new");
            TreeRemoval.remove(fresh);
            file.unpack(fresh);
            TreeRemoval.remove(folder);
            Files.move(fresh, folder, StandardCopyOption.ATOMIC_MOVE);
            DurableFile.syncParent(folder);
        }
        return new Unpacked(sha256, file.manifest(), folder);
    }

    /** Replaces a method's packages. An empty list uninstalls the method. */
    void setPackages(String method, List<Unpacked> packages) throws IOException {
        Path file = prepareFile("installed", method);
        if (packages.isEmpty()) {
            Files.deleteIfExists(file);
            DurableFile.syncParent(file);
            packagesByMethod.remove(method);
        } else {
            String lines = packages.stream().map(p -> p.sha256() + "\n").collect(Collectors.joining());
            DurableFile.write(file, lines.getBytes(UTF_8));
            packagesByMethod.put(method, packages);
        }
    }

    /** Deletes packages that neither a method nor the running agent uses. Must not be called while a job runs. */
    void deleteUnused(String runningSha256) throws IOException {
        Set<Path> used = new HashSet<>(Set.of(packageDir(runningSha256)));
        packagesByMethod.values().forEach(all -> all.forEach(unpacked -> used.add(unpacked.folder())));
        for (Path folder : listFiles("packages")) {
            if (!used.contains(folder)) {
                TreeRemoval.remove(folder);
            }
        }
    }

    /** The newest agent that has not failed. */
    Optional<Unpacked> newestUsableAgent() {
        return packages(PackageManifest.AGENT_PACKAGE).stream()
                .filter(unpacked -> Files.notExists(failureFile(unpacked.sha256())))
                .findFirst();
    }

    /** Whether the package should replace the built-in version. Keeps an older package from undoing a manual upgrade. */
    boolean supersedesBuiltIn(Unpacked unpacked, String builtInVersion) {
        PackageManifest manifest = unpacked.manifest();
        return Release.parse(builtInVersion)
                .map(own -> !own.equals(manifest.version())
                        && !rollout(manifest.name()).isDowngrade(own, manifest.version()))
                .orElse(true);
    }

    private Path failureFile(String sha256) {
        return methodsDir.resolve("failed").resolve(sha256);
    }

    Optional<String> failureReason(Unpacked agent) throws IOException {
        Path file = failureFile(agent.sha256());
        return Files.exists(file) ? Optional.of(Files.readString(file)) : Optional.empty();
    }

    void recordFailure(Unpacked agent, String reason) throws IOException {
        DurableFile.write(prepareFile("failed", agent.sha256()), reason.getBytes(UTF_8));
    }

    /** Clears an agent package's failure, so that it is tried again. */
    void clearFailure(Unpacked agent) throws IOException {
        Files.deleteIfExists(failureFile(agent.sha256()));
    }
}
