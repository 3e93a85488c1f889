package io.holdfast.node.cli.jobs;

import com.google.protobuf.ByteString;
import io.holdfast.agent.orders.GroupRestoreOrderCrypto;
import io.holdfast.agent.proto.v1.SettingsDocument;
import io.holdfast.chunk.Reference;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.GroupRestoreApi.DeviceResult;
import io.holdfast.node.api.GroupRestoreApi.GroupPlan;
import io.holdfast.node.api.GroupRestoreApi.GroupRestore;
import io.holdfast.node.api.GroupRestoreApi.GroupRule;
import io.holdfast.node.api.GroupRestoreApi.GroupStart;
import io.holdfast.node.api.GroupRestoreApi.GroupState;
import io.holdfast.node.api.GroupRestoreApi.ReferenceBackup;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.PagedPieceFetcher;
import io.holdfast.node.cli.support.PassphraseReader;
import io.holdfast.node.cli.support.Terminal;
import io.holdfast.node.cli.support.TimeOptions;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.ReadGrantInputs;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.TagRule;
import io.holdfast.standard.TimeSpan;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Restores the settings of reference devices to all devices of a group. */
@Command(
        name = "restore",
        description = {
            "Restore each device in a group from the reference device with the same tag, as one job.",
            "Only recorded tags are matched. Settings that changed since the last group restore are shown, and sent only when --piece names their backup.",
            "Exit code 0: every device has them. 6: some have not. 1: none has."
        },
        footer = {
            "",
            "Example: holdfast group restore --from 'Model house' --to 'New houses' --dry-run",
            "         holdfast group restore --from 'Model house' --to 'New houses' \\",
            "             --piece 0192f0c4-5b1e-7a30-9c2d-41e8b7a6d503",
            "         holdfast group restore --from 'Model house' --to 'New houses' \\",
            "             --match 'Acme * User info: South=model-south'"
        })
public final class GroupRestoreCommand extends ApiCommand {
    @Option(
            names = "--from",
            required = true,
            paramLabel = "GROUP",
            description =
                    "The reference devices; the newest backup of each is used, unless --piece or --at says another.")
    private String referenceGroup = "";

    @Option(
            names = "--to",
            required = true,
            paramLabel = "GROUP",
            description = "The devices whose settings are replaced.")
    private String targetGroup = "";

    @Option(
            names = "--match",
            paramLabel = "PATTERN=CLIENT",
            description =
                    "Devices whose tag matches the pattern get the settings of this reference device; * stands for"
                            + " any characters. The first rule that matches wins; otherwise equal tags match. May be repeated.")
    private List<String> matches = List.of();

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description = "The settings as they were then: yesterday, 2026-12-19, or 3h or 2d ago.")
    private @Nullable String at;

    @Option(
            names = "--piece",
            paramLabel = "BACKUP",
            description =
                    "A backup of a reference device whose settings you have seen, and want sent; its whole id. May be repeated.")
    private List<UUID> confirmedBackups = List.of();

    @Option(
            names = "--lines",
            description =
                    "Show the lines that differ from what the group was given last, secrets too. Needs the passphrase, also in a dry run. Default: at a terminal, but not in a dry run.")
    private boolean showLines;

    @Option(
            names = {"-n", "--dry-run"},
            description = "Only ask each device for its tag, and say what it would get. Needs no passphrase.")
    private boolean dryRun;

    @Option(
            names = "--retry-for",
            paramLabel = "TIME",
            description = "How long to retry unreachable devices, up to 7d. Default: 10m; in a dry run, 0s.")
    private @Nullable String retryFor;

    @Mixin
    private JobWaitOption waiting = new JobWaitOption();

    @Option(names = "--reason", paramLabel = "TEXT", description = "Reason, for the audit log.")
    private @Nullable String reason;

    @Option(
            names = "--passphrase-file",
            paramLabel = "FILE",
            description = "First line: the passphrase that opens the data key. Default: ask.")
    private @Nullable Path passphraseFile;

    @Mixin
    private UndoOption undo = new UndoOption();

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws Exception {
        long retrySeconds = TimeSpan.parse(retryFor != null ? retryFor : dryRun ? "0s" : "10m")
                .toSeconds();
        List<ResourceView> clients = cluster.resources(Resource.Type.CLIENT);
        List<Resource> referenceDevices = devicesInGroup(clients, referenceGroup, TagRule.MOST_REFERENCES);
        List<Resource> devices = devicesInGroup(clients, targetGroup, GroupPlan.MOST_DEVICES);
        List<PieceView> pieces = selectBackups(cluster, referenceDevices);
        List<TagRule> rules = buildRules(
                referenceDevices.stream().map(Resource::name).toList(),
                pieces.stream().map(GroupRestoreCommand::tag).toList(),
                matches);
        for (int i = 0; i < pieces.size(); i++) {
            PieceView piece = pieces.get(i);
            output.note("Reference %s, as of %s%s: %s"
                    .formatted(
                            referenceDevices.get(i).name(),
                            CliFormat.time(piece.backupTime()),
                            piece.protection() == Protection.UNPROTECTED ? " (not at the other site)" : "",
                            tag(piece)));
        }

        List<Reference> roots = dryRun && !showLines ? List.of() : reviewChanges(cluster, pieces, output);
        UUID id = JobCommandSupport.newId();
        GroupRestoreOrderCrypto.Maker maker = new GroupRestoreOrderCrypto.Maker(id, new SecureRandom());
        String order = dryRun
                ? null
                : base64(maker.sign(roots, rules, Instant.now(), cluster.identity())
                        .toByteString());
        GroupPlan plan = new GroupPlan(
                id,
                referenceGroup,
                targetGroup,
                pieces.stream().map(PieceView::piece).toList(),
                at != null,
                rules.stream().map(GroupRule::of).toList(),
                retrySeconds,
                order,
                dryRun ? List.of() : deviceKeyPads(maker, devices, output),
                undo.isGivenUp());
        cluster.write(api -> api.prepareGroupRestore(plan)).result().references().stream()
                .filter(ReferenceBackup::revoked)
                .forEach(one ->
                        output.note("! Reference device %s was revoked after this backup.".formatted(one.client())));
        Saved<GroupRestore> started = cluster.write(api -> api.startGroupRestore(new GroupStart(id, reason)));
        output.note("Job %s asks %s. %s"
                .formatted(
                        id,
                        Counts.of(started.result().size(), "device"),
                        output.protectionLine(started).strip()));
        return GroupRestoresCommand.printJob(
                cluster,
                waiting.shouldWait ? GroupRestoresCommand.await(cluster, id, output) : started.result(),
                false,
                output);
    }

    private static List<Resource> devicesInGroup(List<ResourceView> clients, String group, int max) {
        List<Resource> devices = clients.stream()
                .map(ResourceView::toResource)
                .filter(resource -> {
                    ClientResource client = ClientResource.of(resource);
                    return client.group().equals(group) && client.isDevice() && !client.retired();
                })
                .toList();
        if (devices.isEmpty()) {
            throw CliException.failed(
                    "There is no device in a group '" + group + "'; nothing was started.",
                    "See: holdfast client list. To add one: holdfast client add NAME --method settings --group GROUP");
        }
        if (devices.size() > max) {
            throw CliException.failed(
                    "Group '%s' has %,d devices, and may have %,d here; nothing was started."
                            .formatted(group, devices.size(), max),
                    "Are --from and --to the right way round? Else move some to another group.");
        }
        return devices;
    }

    /** Selects one backup per reference device: the one given by {@code --piece}, or else the newest. */
    private List<PieceView> selectBackups(ClusterClient cluster, List<Resource> referenceDevices) {
        long until = at == null ? Long.MAX_VALUE : TimeOptions.latestBackupMicros(at);
        Predicate<PieceView> usable = piece -> BackupSelection.exists(piece)
                && piece.backupTime().micros() <= until
                && !tag(piece).isEmpty();
        Map<UUID, PieceView> named = new HashMap<>();
        for (UUID id : Set.copyOf(confirmedBackups)) {
            PieceView piece = cluster.read(api -> api.piece(id));
            if (!usable.test(piece)
                    || referenceDevices.stream()
                            .noneMatch(referenceDevice -> referenceDevice.id().equals(piece.client()))
                    || named.put(piece.client(), piece) != null) {
                throw CliException.usage(
                        "Backup %s of %s cannot be a reference here; nothing was started."
                                .formatted(id, piece.clientName()),
                        "Name at most one backup of each device in '%s', one that is still kept%s. See: holdfast backups"
                                .formatted(referenceGroup, at == null ? "" : " and not later than --at"));
            }
        }
        List<PieceView> chosen = new ArrayList<>();
        for (Resource device : referenceDevices) {
            PieceView piece = named.get(device.id());
            chosen.add(piece != null ? piece : newestBackup(cluster, device, usable));
        }
        return chosen;
    }

    private PieceView newestBackup(ClusterClient cluster, Resource device, Predicate<PieceView> usable) {
        Stream<PieceView> backups = PagedPieceFetcher.stream(
                device.id().toString(), filter -> cluster.readNewest(true, api -> api.pieces(filter)));
        try {
            return BackupSelection.newest(device.name(), backups.filter(usable), "", null, Unclean.REFUSE, _ -> {})
                    .piece();
        } catch (ApiException e) {
            throw e.kind() == ApiException.Kind.NOT_FOUND ? noBackupError(device.name(), at) : e;
        }
    }

    /** Suggests a new backup only without {@code --at}, since it could not match an earlier time. */
    static CliException noBackupError(String referenceDevice, @Nullable String at) {
        return CliException.failed(
                "Reference device %s has no backup%s; nothing was started."
                        .formatted(referenceDevice, at == null ? "" : " of that time or before"),
                at == null
                        ? "Back it up: holdfast backup " + referenceDevice
                        : "Name a later time, or omit --at. See its backups: holdfast backups --client "
                                + referenceDevice);
    }

    private static String tag(PieceView piece) {
        return piece.optional().getOrDefault(TagRule.FIELD, "");
    }

    /**
     * Returns the {@code --match} rules, followed by one rule for each reference device's own tag.
     *
     * @param tags the reference devices' tags, in the order of {@code names}
     * @throws CliException if two devices share a tag and no rule decides, since one may have reported a false tag
     */
    static List<TagRule> buildRules(List<String> names, List<String> tags, List<String> matches) {
        List<TagRule> typed = new ArrayList<>();
        for (String match : matches) {
            int sign = match.lastIndexOf('=');
            int reference = names.indexOf(match.substring(sign + 1));
            if (sign <= 0 || reference < 0) {
                throw CliException.usage(
                        "'" + match + "' is not a valid rule; nothing was started.",
                        "Write PATTERN=CLIENT, with one of these: %s.".formatted(String.join(", ", names)));
            }
            typed.add(new TagRule(match.substring(0, sign), true, reference));
        }
        List<TagRule> rules = new ArrayList<>(typed);
        for (int i = 0; i < tags.size(); i++) {
            String tag = tags.get(i);
            if (TagRule.choose(typed, tag).isPresent()) {
                continue;
            }
            if (tags.lastIndexOf(tag) != i) {
                throw CliException.failed(
                        "Reference devices %s and %s both have the tag '%s'; nothing was started."
                                .formatted(names.get(i), names.get(tags.lastIndexOf(tag)), tag),
                        "Find out which is right, and choose it with --match, or move the other to another group.");
            }
            rules.add(new TagRule(tag, false, i));
        }
        return rules;
    }

    /**
     * Decrypts the reference backups, and prints how each differs from what the group last received. Decryption also verifies
     * the tags that the catalog shows.
     *
     * @throws CliException if a backup differs and was not confirmed with {@code --piece}, since its device may be compromised
     */
    private List<Reference> reviewChanges(ClusterClient cluster, List<PieceView> pieces, CommandOutput output)
            throws IOException {
        List<ReadGrantInputs> sealed = new ArrayList<>(cluster.read(api -> ReadGrantInputs.fetch(api, pieces)));
        List<GroupRestore> jobs = cluster.read(NodeApi::groupRestores);
        for (PieceView piece : pieces) {
            lastRestoredBackup(jobs, targetGroup, piece.clientName())
                    .flatMap(given -> prepareIfAvailable(cluster, given))
                    .filter(given -> given.piece().client().equals(piece.client()))
                    .ifPresent(sealed::add);
        }
        List<Reference> roots = ReadGrantInputs.openRoots(sealed, PassphraseReader.read(passphraseFile, false));
        Map<UUID, SettingsDocument> before = new HashMap<>();
        for (int i = pieces.size(); i < sealed.size(); i++) {
            before.put(sealed.get(i).piece().client(), sealed.get(i).openSettings(roots.get(i)));
        }
        boolean withLines = showLines || Terminal.of(spec).isPresent();
        List<PieceView> unconfirmed = new ArrayList<>();
        for (int i = 0; i < pieces.size(); i++) {
            PieceView piece = pieces.get(i);
            SettingsDiff changes = new SettingsDiff(
                    Optional.ofNullable(before.get(piece.client())),
                    sealed.get(i).openSettings(roots.get(i)));
            boolean isNew = changes.hasChanges() && !confirmedBackups.contains(piece.piece());
            output.note("%s, backup %s: %s"
                    .formatted(piece.clientName(), piece.piece(), changes.format(showLines || withLines && isNew)));
            if (isNew) {
                unconfirmed.add(piece);
            }
        }
        if (!unconfirmed.isEmpty() && !dryRun) {
            String linesHint = withLines ? "" : "Read them with --lines. ";
            String pieceOptions = unconfirmed.stream()
                    .map(piece -> " --piece " + piece.piece())
                    .collect(Collectors.joining());
            throw CliException.refused(
                    "These settings of %s are not confirmed for '%s'; nothing was started."
                            .formatted(
                                    unconfirmed.stream()
                                            .map(PieceView::clientName)
                                            .collect(Collectors.joining(", ")),
                                    targetGroup),
                    "%sIf they are right, run the command again with:%s".formatted(linesHint, pieceOptions));
        }
        return roots.subList(0, pieces.size());
    }

    /**
     * Returns the reference device's backup that the group last received. Ignores jobs that were cancelled or reached no
     * device, since they imply no approval.
     *
     * @param jobs newest first
     */
    static Optional<UUID> lastRestoredBackup(List<GroupRestore> jobs, String group, String referenceDevice) {
        return jobs.stream()
                .filter(job -> !job.dryRun() && job.to().equals(group))
                .filter(job -> job.state() != GroupState.CANCELLING && job.state() != GroupState.CANCELLED)
                .filter(job -> job.counts().keySet().stream().anyMatch(DeviceResult::isGood))
                .flatMap(job -> job.references().stream())
                .filter(reference -> reference.client().equals(referenceDevice))
                .map(ReferenceBackup::piece)
                .findFirst();
    }

    /** Prepares to read a backup; empty if it has expired or its storage is unreachable. All settings then count as new. */
    private static Optional<ReadGrantInputs> prepareIfAvailable(ClusterClient cluster, UUID piece) {
        try {
            return Optional.of(cluster.read(api -> api.piece(piece)))
                    .filter(BackupSelection::exists)
                    .map(view -> cluster.read(api -> ReadGrantInputs.fetch(api, List.of(view)))
                            .getFirst());
        } catch (ApiException e) {
            return Optional.empty();
        }
    }

    /** For each device that has joined: its id, and a pad for its key at each site. */
    private static List<String> deviceKeyPads(
            GroupRestoreOrderCrypto.Maker maker, List<Resource> devices, CommandOutput output) {
        List<String> keys = new ArrayList<>();
        try (CommandOutput.Progress progress = output.progress()) {
            for (Resource device : devices) {
                if (keys.size() % 100 == 0) {
                    progress.show("encrypting for each device: "
                            + CliFormat.count(keys.size())
                            + " of "
                            + CliFormat.count(devices.size()));
                }
                Stream.of(Site.LOCAL, Site.DR)
                        .flatMap(site -> AgentPublicKey.of(device, site).stream())
                        .map(recorded -> maker.pad(device.id(), recorded.key()))
                        .reduce(ByteString::concat)
                        .ifPresent(pads ->
                                keys.add(base64(WireCodec.bytes(device.id()).concat(pads))));
            }
        }
        return keys;
    }

    private static String base64(ByteString bytes) {
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }
}
