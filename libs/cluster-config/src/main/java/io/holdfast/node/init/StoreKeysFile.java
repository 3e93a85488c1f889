package io.holdfast.node.init;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.chunk.Frame;
import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.ErrorText;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A store's file {@code KEYS}, with which the passphrase alone opens its backups or recovers its cluster. It is one line of JSON
 * and a line with that line's SHA-256, and has a second copy beside the packs.
 *
 * @param mbr the text of the node's {@code mbr.json}
 * @param recoveryKeys by the UUID of the dedup domain: its sealed recovery key, as a key slot in base64
 * @param keyring once the passphrase has been changed
 */
public record StoreKeysFile(UUID cluster, String mbr, Map<String, String> recoveryKeys, Optional<Keyring> keyring) {
    private static final int VERSION = 1;
    private static final int MAX_BYTES = 32 << 20;

    public StoreKeysFile {
        recoveryKeys = Map.copyOf(recoveryKeys);
    }

    /**
     * Merges in the keys of a cluster state. No key is dropped, since the store may still have its backups. A state older than
     * this file's keyring replaces nothing, or an old passphrase would open the file again.
     *
     * @param epoch the epoch of that state
     */
    public StoreKeysFile withDomainKeys(Collection<DomainKeyResource> domains, Epoch epoch) {
        Optional<Keyring> next = KeyringSlots.keyring(domains);
        boolean isCurrent = keyring.isEmpty()
                || next.equals(keyring)
                || next.filter(ring -> ring.supersedes(keyring.get(), epoch)).isPresent();
        Map<String, String> all = new TreeMap<>(recoveryKeys);
        for (DomainKeyResource domain : domains) {
            byte[] slot = domain.slots().get(UnlockedDomainKeys.RECOVERY_SLOT);
            if (slot != null
                    && (!all.containsKey(domain.domain().toString())
                            || (isCurrent && (keyring.isEmpty() || KeySlot.isUnderMasterSecret(slot))))) {
                all.put(domain.domain().toString(), Base64.getEncoder().encodeToString(slot));
            }
        }
        return new StoreKeysFile(cluster, mbr, all, isCurrent ? next : keyring);
    }

    /** Whether this file may replace another without the loss of a key. */
    public boolean canReplace(StoreKeysFile other) {
        return cluster.equals(other.cluster)
                && other.keyring
                        .map(old -> keyring.filter(own -> own.hasSecretsOf(old)).isPresent())
                        .orElse(true);
    }

    /** The sealed recovery key of a domain, for {@link DomainKeyOpener#openRecoveryKey}. */
    public Optional<byte[]> recoveryKey(UUID domain) {
        return Optional.ofNullable(recoveryKeys.get(domain.toString())).map(Base64.getDecoder()::decode);
    }

    public byte[] bytes() {
        String json = Json.object()
                .put("holdfastKeys", VERSION)
                .put("cluster", cluster)
                .put("mbr", mbr)
                .put("keyring", keyring.map(ring -> new String(ring.bytes(), UTF_8)))
                .put("recoveryKeys", Json.strings(recoveryKeys))
                .build()
                .print();
        return (json + "\n" + checksumLine(json) + "\n").getBytes(UTF_8);
    }

    private static String checksumLine(String json) {
        return "sha256 "
                + HexFormat.of().formatHex(Frame.id(json.getBytes(UTF_8)).bytes());
    }

    /** Reads {@link #bytes}. @throws IOException when they are damaged, or of a newer version */
    public static StoreKeysFile parse(byte[] bytes) throws IOException {
        List<String> lines = new String(bytes, UTF_8).lines().toList();
        if (lines.size() < 2 || !lines.get(1).equals(checksumLine(lines.getFirst()))) {
            throw new IOException("it is damaged");
        }
        try {
            JsonView json = Json.parse(lines.getFirst(), MAX_BYTES).view();
            if (json.intValue("holdfastKeys") != VERSION) {
                throw new IOException("it is of a newer version of Holdfast");
            }
            return new StoreKeysFile(
                    json.uuid("cluster"),
                    json.string("mbr"),
                    json.get("recoveryKeys").strings(),
                    json.optional("keyring")
                            .map(text -> Keyring.parse(text.string().getBytes(UTF_8))));
        } catch (FormatException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    public static List<Path> copyPaths(Path store) {
        return List.of(
                store.resolve(FolderChunkStore.KEYS_FILE_PREFIX),
                store.resolve("packs").resolve(FolderChunkStore.KEYS_FILE_PREFIX));
    }

    /**
     * Reads the first readable copy in a store's folder.
     *
     * @param warnings receives a message for each unreadable copy that is skipped
     */
    public static Optional<StoreKeysFile> read(Path store, Consumer<String> warnings) {
        return copyPaths(store).stream()
                .flatMap(copy -> readCopy(copy, warnings).stream())
                .findFirst();
    }

    /** The files that a store's folder keeps because they were damaged, or have a secret that the current one lacks. */
    public static List<Path> setAsidePaths(Path store) throws IOException {
        List<Path> found = new ArrayList<>();
        for (Path folder : List.of(store, store.resolve("packs"))) {
            try (DirectoryStream<Path> files =
                    Files.newDirectoryStream(folder, FolderChunkStore.KEYS_FILE_PREFIX + ".unread-*")) {
                files.forEach(found::add);
            }
        }
        return found;
    }

    /** Returns what {@link #read} finds, followed by the readable files that were set aside. */
    public static List<StoreKeysFile> readWithSetAside(Path store, Consumer<String> warnings) throws IOException {
        return Stream.concat(
                        read(store, warnings).stream(),
                        setAsidePaths(store).stream().flatMap(file -> readCopy(file, _ -> {}).stream()))
                .distinct()
                .toList();
    }

    /** As {@link #read}, for one copy. */
    public static Optional<StoreKeysFile> readCopy(Path file, Consumer<String> warnings) {
        try {
            UnreadableFileExplainer.requireReadable(file);
            if (Files.size(file) > MAX_BYTES) {
                throw new IOException("it is larger than " + MAX_BYTES + " bytes");
            }
            return Optional.of(parse(Files.readAllBytes(file)));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException e) {
            warnings.accept(file + " cannot be read: " + ErrorText.of(e) + ".");
            return Optional.empty();
        }
    }

    /** Omits the keys, so that they are never logged. */
    @Override
    public String toString() {
        return "StoreKeysFile[" + cluster + "]";
    }
}
