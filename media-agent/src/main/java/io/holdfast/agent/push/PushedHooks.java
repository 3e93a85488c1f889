package io.holdfast.agent.push;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.holdfast.agent.proto.v1.InstalledHook;
import io.holdfast.agent.stream.HookRunner;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.transport.join.JoinToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;

/**
 * The pushed files in the agent's folder {@code hooks}. They lie among those that were placed by hand, so a name has one file, and
 * nothing is shadowed. A file counts as pushed only while it has a digest that its receipt, {@code methods/hooks/NAME}, lists. No
 * other file is ever replaced or deleted. Not thread-safe.
 */
final class PushedHooks {
    /** No hook's name begins with a dot. */
    private static final String UNFINISHED_NAME = ".holdfast-push";

    private final Path folder;
    private final Path receipts;

    PushedHooks(Path dataDir) {
        this.folder = dataDir.toAbsolutePath().resolve("hooks");
        this.receipts = InstalledPackages.methodsDir(dataDir).resolve("hooks");
    }

    /** Whether a hook of this name was pushed, and has not been removed since. */
    boolean hasReceipt(String name) {
        return Files.exists(receipts.resolve(name));
    }

    /** Whether the hook has this content, whoever put it there. */
    boolean has(String name, String sha256) throws IOException {
        Path file = folder.resolve(name);
        return Files.isRegularFile(file) && JoinToken.digest(file).equals(sha256);
    }

    /** Returns the digest of the hook, if it is a pushed file that nobody has changed. */
    private Optional<String> pushedDigest(String name) throws IOException {
        Path file = folder.resolve(name);
        return hasReceipt(name) && Files.isRegularFile(file, NOFOLLOW_LINKS)
                ? Optional.of(JoinToken.digest(file)).filter(Files.readAllLines(receipts.resolve(name))::contains)
                : Optional.empty();
    }

    /** @throws IOException if a file that was placed or changed by hand has this name */
    void requireReplaceable(String name) throws IOException {
        Path file = folder.resolve(name);
        if (Files.exists(file, NOFOLLOW_LINKS) && pushedDigest(name).isEmpty()) {
            throw new IOException(
                    "%s was placed or changed by hand, and stays in use. Move it away to get the signed one"
                            .formatted(file));
        }
    }

    /** @param wanted the digest of the file that this client is to have, if any */
    InstalledHook describe(String name, Optional<String> wanted) {
        InstalledHook.Builder hook = InstalledHook.newBuilder().setName(name);
        try {
            if (wanted.isPresent() && has(name, wanted.get())) {
                hook.setSha256(wanted.get());
                new HookRunner(folder).requireAllowed(name);
            } else {
                pushedDigest(name).ifPresent(hook::setSha256);
                requireReplaceable(name);
            }
        } catch (IOException e) {
            hook.setProblem(ErrorText.of(e));
        }
        return hook.build();
    }

    /** Makes a verified file the hook, atomically and durably. A program that is running keeps the old one. */
    void install(String name, String sha256, Path content) throws IOException {
        requireReplaceable(name);
        createFolder(folder);
        createFolder(receipts);
        // The receipt lists both files meanwhile, so that neither looks hand-placed after a crash.
        writeReceipt(name, pushedDigest(name).map(old -> List.of(old, sha256)).orElse(List.of(sha256)));
        Path unfinished = folder.resolve(UNFINISHED_NAME);
        DurableFile.writePrivate(unfinished, Files.readAllBytes(content));
        Files.setPosixFilePermissions(unfinished, PosixFilePermissions.fromString("rwx------"));
        Files.move(unfinished, folder.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        DurableFile.syncFolder(folder);
        writeReceipt(name, List.of(sha256));
    }

    /** Deletes a pushed hook. One that was changed by hand stays. */
    void remove(String name) throws IOException {
        if (pushedDigest(name).isPresent()) {
            Files.delete(folder.resolve(name));
            DurableFile.syncFolder(folder);
        }
        if (Files.deleteIfExists(receipts.resolve(name))) {
            DurableFile.syncFolder(receipts);
        }
    }

    private void writeReceipt(String name, List<String> digests) throws IOException {
        DurableFile.write(receipts.resolve(name), String.join("\n", digests).getBytes(UTF_8));
    }

    /** Sets the mode, because hooks in a folder that the umask has left writable for others are not run. */
    private static void createFolder(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            Files.createDirectory(
                    path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
            DurableFile.syncParent(path);
        }
    }
}
