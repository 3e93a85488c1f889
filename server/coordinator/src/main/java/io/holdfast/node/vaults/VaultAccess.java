package io.holdfast.node.vaults;

import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.folder.VaultMarker;
import io.holdfast.chunk.folder.VaultMedium;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.SealingKey;
import io.holdfast.standard.BucketLocation;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Sha256;
import io.holdfast.standard.VaultResource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/** Opens vaults with the keys that the cluster state has for them, and names this node's folders for them. Thread-safe. */
public final class VaultAccess {
    private final SealingKey sealingKey;
    private final Path folder;
    private final Bucket.Opener opener;
    final UUID cluster;

    /** @param folder for the copies of the vaults' indexes, and their keys */
    public VaultAccess(UUID cluster, PrivateKey clusterKey, Path folder, Bucket.Opener opener) {
        this.cluster = cluster;
        this.sealingKey = SealingKey.of(clusterKey);
        this.folder = folder;
        this.opener = opener;
    }

    /** A key is sealed for one place, so that changing the endpoint does not send it elsewhere. */
    private static String placeOf(VaultResource vault) {
        return "vault " + vault.location() + " " + vault.access().endpoint();
    }

    /** What was seen at one place says nothing of the next. */
    Path folderOf(Resource vault) {
        return folder.resolve(
                Sha256.hex((vault.id() + placeOf(VaultResource.of(vault))).getBytes(StandardCharsets.UTF_8))
                        .substring(0, 16));
    }

    /** Deletes the folders of all other vaults. */
    void retainOnly(Collection<Resource> vaults) throws IOException {
        Set<Path> wanted = vaults.stream().map(this::folderOf).collect(Collectors.toSet());
        for (String name : Objects.requireNonNullElse(folder.toFile().list(), new String[0])) {
            if (!wanted.contains(folder.resolve(name))) {
                ClusterFolderLayout.deleteRecursively(folder.resolve(name));
            }
        }
    }

    Resource withKey(Resource vault, String keyFile) {
        Map<String, String> info = new TreeMap<>(vault.info());
        info.put("sealedKey", sealingKey.seal(placeOf(VaultResource.of(vault)), keyFile, new SecureRandom()));
        return vault.withInfo(info);
    }

    /**
     * Sends no request yet.
     *
     * @param files a folder of the caller's, where the clients of object stores read the key and the CA
     */
    VaultMedium open(VaultResource vault, Path files) throws IOException {
        Optional<BucketLocation> bucket = vault.bucket();
        if (bucket.isEmpty()) {
            return VaultMedium.of(Path.of(vault.location()));
        }
        VaultResource.Access access = vault.access();
        String key = access.sealedKey().isEmpty()
                ? ""
                : sealingKey
                        .open(placeOf(vault), access.sealedKey())
                        .orElseThrow(() -> new IOException(
                                "Its key was given for another place. Give it again: holdfast vault set %s --credentials FILE"
                                        .formatted(vault.name())));
        return VaultMedium.of(
                opener.open(BucketSettings.forAccess(
                        bucket.get(),
                        Optional.of(access.endpoint()).filter(text -> !text.isEmpty()),
                        access.region().isEmpty() ? "us-east-1" : access.region(),
                        write(files.resolve("credentials"), key),
                        write(files.resolve("ca.pem"), access.ca()))),
                bucket.get());
    }

    /** The text of a failure, without the node's own copies of the files that an operator has given. */
    static String explain(Throwable failure) {
        return ErrorText.of(failure)
                .replaceAll("/\\S+/(?:writer|vault-\\d+)/(credentials|ca)\\b(?:\\.pem)?", "the file given with --$1");
    }

    private static Optional<Path> write(Path file, String text) throws IOException {
        if (text.isEmpty()) {
            return Optional.empty();
        }
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        DurableFile.writePrivate(file, text.getBytes(StandardCharsets.UTF_8));
        return Optional.of(file);
    }

    /** Tests a vault's place, and marks it if it is empty. */
    void prepare(VaultResource vault, Path nodeData) throws IOException {
        if (vault.bucket().isEmpty() && Files.isDirectory(Path.of(vault.location()))) {
            requireOwnPlace(Path.of(vault.location()).toRealPath(), vault.removable(), nodeData.toRealPath());
        }
        Path files = Files.createTempDirectory(nodeData, "vault-");
        try (VaultMedium medium = open(vault, files)) {
            var _ = medium.prepare(cluster);
        } finally {
            ClusterFolderLayout.deleteRecursively(files);
        }
    }

    /** On the node's own file system, a folder is most likely a mount point without its disk, and is no further copy in any case. */
    private static void requireOwnPlace(Path place, boolean removable, Path nodeData) throws IOException {
        if (place.startsWith(nodeData)) {
            throw new StoreException.ReadOnly(place + " is in the node's own folder");
        }
        Object device = Files.getAttribute(place, "unix:dev");
        boolean isOwnDisk = device.equals(Files.getAttribute(Path.of("/"), "unix:dev"))
                || device.equals(Files.getAttribute(nodeData, "unix:dev"));
        if (isOwnDisk && (removable || !VaultMarker.isIn(place))) {
            throw new StoreException.ReadOnly(
                    "No disk or share is mounted at " + place + ": it is on the node's own file system");
        }
    }
}
