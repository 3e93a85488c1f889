package io.holdfast.node.cli.browse;

import io.holdfast.agent.files.PieceListingJob;
import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.ListEntry;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.WrongKey;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.common.PathBytes;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.PassphraseReader;
import io.holdfast.reader.ReadOnlyStorage;
import io.holdfast.standard.CatalogRecord;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Opens the backups of a {@link BackupSource} with a client's own keys, or with the passphrase, which it asks for once. Not thread-safe. */
final class BackupReader implements Closeable {
    /** Keeps a listing within the small heap of a command. */
    private static final int MAX_LISTED_ENTRIES = 100_000;

    private final BackupSource source;
    private final @Nullable Path passphraseFile;
    private final @Nullable ClientKeys clientKeys;
    private final Map<UUID, RecoveryKey> recoveryKeysByDomain = new HashMap<>();
    private final Map<UUID, Unlocked> unlockedById = new HashMap<>();
    private final List<PieceReader> openReaders = new ArrayList<>();
    private char @Nullable [] passphrase;

    /** @param source closed when this reader is closed */
    BackupReader(BackupSource source, @Nullable Path passphraseFile, @Nullable ClientKeys clientKeys) {
        this.clientKeys = clientKeys;
        this.source = source;
        this.passphraseFile = passphraseFile;
    }

    /**
     * Reads the cluster state, which may prompt for the passphrase. Call before selecting a backup: its marks and client names
     * affect the selection.
     */
    void readClusterState() throws IOException {
        source.readClusterState(clientKeys == null ? Optional.of(passphrase()) : Optional.empty());
    }

    char[] passphrase() throws IOException {
        if (passphrase == null) {
            passphrase = PassphraseReader.read(passphraseFile, false);
        }
        return passphrase;
    }

    BackupSource source() {
        return source;
    }

    /** Returns a client's backups or, for null, all that the keys can open; newest first. */
    List<PieceView> listBackups(@Nullable String client) {
        return source.listBackups(
                client == null && clientKeys != null ? clientKeys.client().toString() : client);
    }

    /**
     * Like {@link BackupSource#find}, but skips imported backups that lack the path. Their listed sources may be mere parents
     * of what they contain, and a bare store does not list sources at all.
     */
    BackupSelection find(String text, @Nullable String at, Unclean unclean, Consumer<String> note) throws IOException {
        BackupSelection first = source.find(text, at, unclean);
        if (!first.isNamedByClient(text) || !isImportWithoutPath(first)) {
            return first;
        }
        List<PieceView> others =
                new ArrayList<>(source.listBackups(first.piece().client().toString()));
        BackupSelection choice = first;
        while (isImportWithoutPath(choice)) {
            String series = importSeries(choice.piece());
            others.removeIf(other -> isImport(other) && importSeries(other).equals(series));
            try {
                choice = BackupSelection.newest(
                        first.piece().clientName(), others.stream(), first.absolutePath(), at, unclean, _ -> {});
            } catch (ApiException noOther) {
                return first;
            }
        }
        note.accept("Newer imported backups are skipped: they lack " + first.absolutePath() + ".");
        return choice;
    }

    private boolean isImportWithoutPath(BackupSelection choice) throws IOException {
        if (!isImport(choice.piece()) || !choice.piece().root().equals("/")) {
            return false;
        }
        Unlocked backup = unlock(choice.piece());
        try (PieceReader piece = PieceReader.open(backup.storage(), backup.key(), backup.header())) {
            return piece.entry(choice.path()).isEmpty();
        }
    }

    private static boolean isImport(PieceView backup) {
        return backup.optional().containsKey(CatalogRecord.IMPORTED);
    }

    private static String importSeries(PieceView backup) {
        return CatalogRecord.importSeries(backup.piece(), backup.dataPiece(), backup.optional());
    }

    /** The header, key and storage needed to restore or list a backup. */
    record Unlocked(ChunkId header, PieceKey key, FrameSource storage) {}

    Unlocked unlock(PieceView backup) throws IOException {
        Unlocked known = unlockedById.get(backup.piece());
        if (known == null) {
            known = decryptRootKey(backup);
            unlockedById.put(backup.piece(), known);
        }
        return known;
    }

    private Unlocked decryptRootKey(PieceView backup) throws IOException {
        PieceHeader header = source.header(backup);
        try {
            Reference root =
                    clientKeys == null ? header.recover(recoveryKey(header).privateKey()) : header.open(clientKeys);
            return new Unlocked(header.id(), _ -> root, new ReadOnlyStorage(header, source.frames(backup)));
        } catch (WrongKey e) {
            throw CliException.failed("Cannot open " + e.getMessage() + ".", "Choose another backup.");
        }
    }

    /** Opens a backup. The result is closed when this reader is closed. */
    PieceReader open(PieceView backup) throws IOException {
        Unlocked piece = unlock(backup);
        openReaders.add(PieceReader.open(piece.storage(), piece.key(), piece.header()));
        return openReaders.getLast();
    }

    /** Lists a backup's entries in the same form as an agent does. */
    List<EntryView> listEntries(PieceView backup, String path, boolean recursive) throws IOException {
        Unlocked piece = unlock(backup);
        List<EntryView> entries = new ArrayList<>();
        new PieceListingJob(piece.key(), piece.storage(), entry -> {
                    if (entries.size() == MAX_LISTED_ENTRIES) {
                        throw CliException.failed(
                                "That is more than %s entries.".formatted(CliFormat.count(MAX_LISTED_ENTRIES)),
                                "Name a folder below it, or see: holdfast mount --help");
                    }
                    entries.add(toEntryView(entry));
                })
                .run(piece.header(), path, recursive);
        return entries;
    }

    private static EntryView toEntryView(ListEntry entry) {
        if (entry.getType().equals(PieceListingJob.CLOSED_FOLDERS_TYPE)) {
            return EntryView.closed(entry.getSize());
        }
        return new EntryView(
                PathBytes.text(entry.getPath().toByteArray()),
                entry.getType(),
                entry.getMode(),
                entry.getUid(),
                entry.getGid(),
                entry.getMtimeMicros(),
                entry.getSize(),
                entry.getLinkTarget().isEmpty()
                        ? null
                        : PathBytes.text(entry.getLinkTarget().toByteArray()),
                entry.getBlockDevice() ? true : null,
                entry.getContentId() == 0 ? null : Long.toHexString(entry.getContentId()));
    }

    private RecoveryKey recoveryKey(PieceHeader header) throws IOException {
        RecoveryKey key = recoveryKeysByDomain.get(header.domain());
        if (key == null) {
            try {
                key = source.unlock(header.domain(), passphrase());
            } catch (WrongPassphrase e) {
                throw CliException.failed(
                        "The passphrase does not open the backups of client %s; nothing was read."
                                .formatted(header.record().clientName()),
                        PassphraseReader.CURRENT_ADVICE);
            }
            recoveryKeysByDomain.put(header.domain(), key);
        }
        return key;
    }

    @Override
    public void close() throws IOException {
        if (passphrase != null) {
            Arrays.fill(passphrase, '\0');
        }
        openReaders.forEach(PieceReader::close);
        source.close();
    }
}
