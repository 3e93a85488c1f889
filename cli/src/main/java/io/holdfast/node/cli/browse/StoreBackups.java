package io.holdfast.node.cli.browse;

import com.google.common.base.Splitter;
import io.holdfast.agent.piece.FrameSource;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.common.ErrorText;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupLabel;
import io.holdfast.node.api.BackupMark;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.spi.RecoveryRunner;
import io.holdfast.node.cli.support.BucketOptions;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.StoreFolder;
import io.holdfast.node.init.DomainKeyOpener;
import io.holdfast.node.init.StoreKeysFile;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.reader.StoreSet;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.DomainKeyResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The backups in bare stores. Marks and current client names come from the stores' copy of the cluster state, which needs the
 * passphrase.
 */
final class StoreBackups implements BackupSource {
    /** A conservative estimate of the heap needed per byte of stored cluster state. Commands run with a small heap. */
    private static final int HEAP_PER_STATE_BYTE = 20;

    private static final String LIST_BACKUPS_HINT = "See: holdfast backups --store DIR";

    private final List<Path> folders = new ArrayList<>();
    private final List<StoreFolder> opened = new ArrayList<>();
    private final List<String> damageReports = new ArrayList<>();
    private final @Nullable Path mbr;
    private final CommandOutput output;
    private final StoreSet stores;
    private final boolean lacksVaultBackups;
    private final Map<UUID, PieceHeader> headers = new LinkedHashMap<>();
    private Function<CatalogRecord, RecoveryRunner.StoredFacts> factsLookup =
            header -> new RecoveryRunner.StoredFacts(header.clientName(), BackupFacts.of(header), 0);

    /** Why the marks are unknown, if they are. */
    private Optional<String> stateProblem = Optional.empty();

    /** @param mbr needed only for a store that has no keys of its own */
    StoreBackups(List<String> locations, BucketOptions bucket, @Nullable Path mbr, CommandOutput output)
            throws IOException, InterruptedException {
        this.mbr = mbr;
        this.output = output;
        try (CommandOutput.Progress progress = output.progress()) {
            for (String store : locations) {
                progress.show("Reading the indexes of " + store);
                StoreFolder folder = StoreFolder.open(store, bucket);
                opened.add(folder);
                damageReports.addAll(folder.problems());
                folders.add(folder.bucket().isPresent() ? folder.path() : findStoreFolder(store));
            }
            stores = new StoreSet(folders);
            StoreSet.Listing listing = stores.backups();
            damageReports.addAll(listing.damage());
            lacksVaultBackups = listing.lacksVaultBackups();
            listing.headers().forEach(header -> headers.put(header.record().piece(), header));
        } catch (IOException | RuntimeException e) {
            deleteTemporary();
            throw e;
        }
        damageReports.forEach(line -> output.note("Damage: " + line));
    }

    /** Returns the store at a path, which may also be a node's folder or its data folder. */
    static Path findStoreFolder(String location) throws IOException {
        Path folder = Path.of(location);
        UnreadableFileExplainer.requireReadable(folder);
        return Stream.of(folder, folder.resolve("store"), folder.resolve("data/store"))
                .filter(candidate -> Files.isDirectory(candidate.resolve("packs")))
                .findFirst()
                .orElseThrow(
                        () -> CliException.failed(
                                "There is no store at " + location + ".",
                                "Name the folder that has the file STORE and the folder packs; on a node, it is nodes/ID/data/store."));
    }

    /** Whether backups may be missing from {@link #all}. */
    boolean isDamaged() {
        return !damageReports.isEmpty();
    }

    /** A vault's notes say that it has lost backups. For a store, only the cluster state can tell what its damage has cost. */
    @Override
    public boolean mayHideBackupOf(UUID client) {
        return lacksVaultBackups
                || (isDamaged()
                        && headers.values().stream()
                                .map(PieceHeader::record)
                                .filter(record -> record.client().equals(client))
                                .limit(1)
                                .anyMatch(newest -> newest.backupTimeMicros()
                                        < factsLookup.apply(newest).lastGoodMicros()));
    }

    List<PieceView> all() {
        return headers.values().stream().map(this::toView).toList();
    }

    @Override
    public void readClusterState(Optional<char[]> passphrase) {
        try {
            stateProblem =
                    passphrase.isEmpty() ? Optional.of("it needs the passphrase") : openClusterState(passphrase.get());
        } catch (WrongPassphrase _) {
            return; // opening a backup reports it
        } catch (IOException | RuntimeException e) {
            // Backups must stay readable even if the cluster state is not.
            stateProblem = Optional.of(ErrorText.of(e));
        }
        stateProblem.ifPresent(why -> output.note(
                "The store's cluster state is not read, so suspect and bad backups are not recognised: " + why + "."));
    }

    /** Returns why it cannot be read, if so. */
    private Optional<String> openClusterState(char[] passphrase) throws IOException, WrongPassphrase {
        List<Path> readable =
                folders.stream().filter(StoreBackups::stateFitsInHeap).toList();
        if (readable.isEmpty()) {
            return Optional.of("it needs more memory; set HOLDFAST_JAVA_OPTS=-Xmx4g");
        }
        Optional<StoreKeysFile> keys = readable.stream()
                .flatMap(folder -> StoreKeysFile.read(folder, _ -> {}).stream())
                .findFirst();
        Optional<RecoveryRunner> runner =
                ServiceLoader.load(RecoveryRunner.class).findFirst();
        if ((keys.isEmpty() && mbr == null) || runner.isEmpty()) {
            return Optional.of("the store has no keys; add --mbr FILE");
        }
        InstantSource clock = InstantSource.system();
        try (UnlockedMbr unlocked = keys.isPresent()
                ? UnlockedMbr.open(keys.get().mbr(), readable.getFirst(), passphrase, clock, new SecureRandom())
                : UnlockedMbr.open(Objects.requireNonNull(mbr), passphrase, clock, new SecureRandom())) {
            var facts = runner.get().backupFacts(unlocked, readable, output::note);
            facts.ifPresent(lookup -> factsLookup = lookup);
            return facts.isPresent() ? Optional.empty() : Optional.of("the file RECORD is missing or damaged");
        }
    }

    private static boolean stateFitsInHeap(Path store) {
        return store.resolve("RECORD").toFile().length() < Runtime.getRuntime().maxMemory() / HEAP_PER_STATE_BYTE;
    }

    private PieceView toView(PieceHeader header) {
        CatalogRecord record = header.record();
        RecoveryRunner.StoredFacts stored = factsLookup.apply(record);
        // A vault has its own retention.
        String state = stored.facts().isEnding() && !stores.isInVault(header.id())
                ? stored.facts().state()
                : BackupFacts.IN_STORE;
        Map<String, String> fields = new TreeMap<>(record.optional());
        fields.keySet().removeAll(List.of(BackupFacts.UNCONFIRMED, BackupMark.FIELD));
        fields.putAll(stored.facts().fields());
        fields.put(
                BackupLabel.FIELD,
                new BackupFacts(record.dataPiece(), record.type(), record.backupTimeMicros(), state, fields)
                        .label()
                        .word());
        return new PieceView(
                record.piece(),
                record.client(),
                stored.clientName(),
                record.dataPiece(),
                record.type(),
                record.owner(),
                new IdentifierView(record.location(), null, null, List.of()),
                Moment.of(record.backupTimeMicros()),
                null,
                false,
                record.sizeBytes(),
                record.originCatalog(),
                Protection.NOT_APPLICABLE,
                null,
                state,
                List.of(),
                fields);
    }

    /** The backups of the client with this name or id, newest first. @throws CliException when it has none */
    @Override
    public List<PieceView> listBackups(@Nullable String client) {
        if (client == null) {
            return all();
        }
        // A renamed client's backups have several names and one id.
        Set<UUID> ids = all().stream()
                .filter(backup -> belongsTo(backup, client))
                .map(PieceView::client)
                .collect(Collectors.toSet());
        List<PieceView> own =
                all().stream().filter(backup -> ids.contains(backup.client())).toList();
        if (own.isEmpty()) {
            throw notFound("of a client " + client);
        }
        return own;
    }

    private boolean belongsTo(PieceView backup, String client) {
        return header(backup).record().clientName().equals(client)
                || backup.clientName().equals(client)
                || backup.client().toString().equals(client);
    }

    private static CliException notFound(String which) {
        return CliException.failed("The store has no backup " + which + ".", LIST_BACKUPS_HINT);
    }

    @Override
    public BackupSelection find(String text, @Nullable String at, Unclean unclean) {
        List<String> parts = Splitter.on(':').limit(2).splitToList(text);
        String name = parts.getFirst();
        String path = parts.size() == 1 ? "" : parts.getLast();
        if (!BackupSelection.isIdPrefix(name) || all().stream().anyMatch(backup -> belongsTo(backup, name))) {
            try {
                BackupSelection newest =
                        BackupSelection.newest(name, listBackups(name).stream(), path, at, unclean, output::note);
                String byId = "To take it all the same, name its id: %s%s"
                        .formatted(newest.piece().piece(), path.isEmpty() ? "" : ":" + path);
                if (stateProblem.isPresent() && unclean != Unclean.TAKE) {
                    throw CliException.refused(
                            "The backup of %s may be marked as bad: the store's marks are unknown.".formatted(name),
                            byId);
                }
                if (mayHideBackupOf(newest.piece().client())) {
                    throw CliException.refused(
                            "The backup of %s of %s may not be the right one: damage has cost the store backups."
                                    .formatted(
                                            name, CliFormat.time(newest.piece().backupTime())),
                            byId);
                }
                return newest;
            } catch (ApiException e) {
                throw e.kind() == ApiException.Kind.NOT_FOUND
                        ? CliException.failed(e.getMessage() + ".", LIST_BACKUPS_HINT)
                        : e;
            }
        }
        PieceView backup = BackupSelection.findUniqueByPrefix(name, all().stream())
                .orElseThrow(() -> notFound(name + ", and no client of that name"));
        return BackupSelection.ofExplicitId(backup, name, at, unclean).withPath(path);
    }

    @Override
    public PieceHeader header(PieceView backup) {
        return Objects.requireNonNull(headers.get(backup.piece()));
    }

    @Override
    public FrameSource frames(PieceView backup) {
        return stores;
    }

    @Override
    public RecoveryKey unlock(UUID domain, char[] passphrase) throws IOException, WrongPassphrase {
        WrongPassphrase refusal = null;
        for (Path folder : folders) {
            for (StoreKeysFile keys : StoreKeysFile.readWithSetAside(folder, output::note)) {
                Optional<byte[]> sealed = keys.recoveryKey(domain);
                try {
                    if (sealed.isPresent()) {
                        return new DomainKeyOpener(keys.keyring(), passphrase).openRecoveryKey(domain, sealed.get());
                    }
                } catch (WrongPassphrase e) {
                    // The key may be sealed with a secret that only a later file has.
                    refusal = refusal == null ? e : refusal;
                }
            }
        }
        if (refusal != null) {
            throw refusal;
        }
        if (mbr == null) {
            throw CliException.failed(
                    "The store has no key of this backup: its file KEYS is missing, or no node newer than release 0.2 has opened it.",
                    "Add --mbr FILE, a copy of any node's mbr.json.");
        }
        return keyFromClusterState(domain, mbr, passphrase);
    }

    private RecoveryKey keyFromClusterState(UUID domain, Path mbrFile, char[] passphrase)
            throws IOException, WrongPassphrase {
        try (UnlockedMbr keys = UnlockedMbr.open(mbrFile, passphrase, InstantSource.system(), new SecureRandom())) {
            RecoveryRunner runner =
                    ServiceLoader.load(RecoveryRunner.class).findFirst().orElseThrow();
            for (Path folder : folders) {
                for (DomainKeyResource key : runner.domainKeys(keys, folder, output::note)) {
                    if (key.domain().equals(domain)) {
                        return keys.openDomain(key).recoveryKey();
                    }
                }
            }
        }
        throw CliException.failed(
                "The store has no key of this backup, neither in its file KEYS nor in RECORD.",
                "Add another store of the cluster with --store.");
    }

    private void deleteTemporary() throws IOException {
        for (StoreFolder folder : opened) {
            folder.close();
        }
    }

    @Override
    public void close() throws IOException {
        stores.close();
        deleteTemporary();
    }
}
