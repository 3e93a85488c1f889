package io.holdfast.node.cli.jobs;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.cli.selection.BackupSelection;
import io.holdfast.node.cli.selection.RestoreChoice;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.cli.support.ResourceLookup;
import io.holdfast.node.cli.support.TimeOptions;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import io.holdfast.standard.WalSource;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Stack;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Restores a backup. */
@Command(
        name = "restore",
        description = "Restore files, a database, a disk or a guest to any client. Waits for the result.",
        footer = {
            "",
            "Example: holdfast restore db1:/etc/fstab --at yesterday --target /tmp/old",
            "         holdfast restore 0192... --to crit --target /home/restored \\",
            "             --include docs --include mail/inbox",
            "         holdfast restore db1:/srv --target /srv --overwrite older --dry-run",
            "         holdfast restore web1:/srv --target /srv --overwrite changed --delete",
            "         holdfast restore db1:postgres://orders --target postgres://copy",
            "         holdfast restore host1:libvirt://web01 --target libvirt://web01-copy",
            "         holdfast restore db1:mariadb://shop --until '2026-12-19 14:30' --overwrite",
            "         holdfast restore db1:pgbase://main --until latest --target pgbase:///srv/pg",
            "         holdfast restore 0192... --to other --target /tmp/home \\",
            "             --passphrase-file passphrase.txt"
        })
public final class RestoreCommand extends ApiCommand {
    @Parameters(index = "0", paramLabel = "BACKUP", description = BackupSelection.HELP)
    private String backupSpec = "";

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "With CLIENT:/PATH: as it was then. yesterday, 2026-12-19, '2026-12-19 14:30'," + " 3h or 2d ago.")
    private @Nullable String at;

    @Option(
            names = "--last-clean",
            description =
                    "After ransomware: use the client's newest backup that is neither suspect nor bad. Without this, such a backup is refused.")
    private boolean lastClean;

    @Option(
            names = "--until",
            paramLabel = "TIME",
            description =
                    "Point-in-time restore of a database with kept logs: everything committed before this time. Default: latest, the newest stored state.")
    private @Nullable String until;

    @Option(
            names = "--to",
            paramLabel = "CLIENT",
            description =
                    "Name or id of the client that receives it. Default: the backup's own client. It gets the key to all of that backup.")
    private @Nullable String targetClient;

    @Mixin
    private ShareBackupOption sharing = new ShareBackupOption();

    @Option(
            names = "--target",
            paramLabel = "DIR",
            description = "Target folder on that client. It receives the contents of the chosen folder; a"
                    + " file keeps its name. For a database, METHOD://NAME; default: its original name.")
    private @Nullable String target;

    @Option(
            names = "--include",
            paramLabel = "PATH",
            description = "Restore only this path: as ls shows it, or as it was on the client. May be repeated.")
    private List<String> include = List.of();

    @Option(
            names = "--overwrite",
            arity = "0..1",
            fallbackValue = "always",
            paramLabel = "WHICH",
            preprocessor = OverwriteArgument.class,
            description = "What to do with files that exist: replace them always, only those that are"
                    + " older than the backup's, only those that changed (other content or time: resumes"
                    + " an interrupted restore), or never. Without a value: always. Default: a whole"
                    + " backup needs an empty folder; chosen paths and databases must not exist yet.")
    private @Nullable String overwrite;

    @Option(
            names = "--delete",
            description =
                    "Remove what the backup does not have, except what it excluded or could not read. Needs --overwrite changed or always.")
    private boolean delete;

    @Option(
            names = "--start",
            description = "Start the guest at once. Its disks are copied from the backup while it runs.")
    private boolean start;

    @Option(
            names = {"-n", "--dry-run"},
            description =
                    "Only show what would be restored, replaced and kept; the job's log names each file that would be replaced.")
    private boolean dryRun;

    @Option(
            names = "--numeric-owners",
            description = "Give files the user and group numbers of the backup, as a restore from a"
                    + " rescue system needs. Default: by name, where the client knows it.")
    private boolean numericOwners;

    @Mixin
    private UndoOption undo = new UndoOption();

    @Mixin
    private JobWaitOption waiting = new JobWaitOption();

    @Option(
            names = "--passphrase-file",
            paramLabel = "FILE",
            description =
                    "For a backup of another client. First line: the passphrase that opens the data key. Default: ask.")
    private @Nullable Path passphraseFile;

    /** Consumes the next argument only if it is an overwrite mode, since it may instead be the backup. */
    public static final class OverwriteArgument implements IParameterPreprocessor {
        @Override
        public boolean preprocess(Stack<String> args, CommandSpec command, ArgSpec option, Map<String, Object> info) {
            boolean named = !args.isEmpty()
                    && Arrays.stream(Overwrite.values())
                            .anyMatch(one -> one.word().equals(args.peek()));
            option.setValue(named ? args.pop() : Overwrite.ALWAYS.word());
            return true;
        }
    }

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws Exception {
        Optional<Instant> moment = moment();
        boolean replays = until != null || moment.isPresent();
        if (replays && at != null) {
            throw CliException.usage(
                    "--at and --until cannot be combined.",
                    "Use --at to select a backup, or --until for a point in time between two.");
        }
        if (replays && lastClean) {
            throw CliException.usage(
                    "--last-clean and --until cannot be combined.", "Give --until a time before the attack.");
        }

        BackupSelection choice = select(cluster, moment);
        String into = withStartFlag(resolveTarget(choice, moment));
        UUID piece = choice.piece().piece();
        String client = targetClient == null ? choice.piece().client().toString() : targetClient;
        List<String> paths = Source.isNamed(into) && choice.namedSource().isPresent() && include.isEmpty()
                ? List.of()
                : choice.resolveIncludes(include);
        if (at != null
                || backupSpec.contains(":")
                || choice.piece().facts().isContinuous()
                || lastClean
                || !choice.warnings().isEmpty()) {
            choice.print(output);
        }
        if (at == null && !replays && choice.isNamedByClient(backupSpec)) {
            warnOfStrandedBackup(cluster, choice.piece(), output);
        }
        if (targetClient != null) {
            sharing.check(choice.piece(), ResourceLookup.requireClient(cluster, targetClient), choice.path(), paths);
        }
        String grant =
                targetClient == null ? null : ReadGrantIssuer.issue(cluster, piece, client, passphraseFile, output);
        UUID id = JobCommandSupport.newId();
        var request = new Requests.Restore(
                piece,
                client,
                into,
                choice.path(),
                paths,
                overwrite,
                dryRun,
                numericOwners,
                id,
                grant,
                delete,
                undo.isGivenUp(),
                choice.state().map(Micros::of).orElse(null));
        JobView job = JobCommandSupport.start(cluster, id, api -> api.startRestore(request));
        return waiting.report(cluster, job, output);
    }

    /** The moment of {@code --until}, or of the target's {@code until}. Rejects two, as when one was pasted from an earlier error. */
    private Optional<Instant> moment() {
        Optional<Instant> written =
                Optional.ofNullable(target).flatMap(text -> RestoreSpec.to(text).until());
        if (until == null) {
            return written;
        }
        Optional<Instant> given = Optional.of(until)
                .filter(text -> !text.equals("latest"))
                .map(text -> TimeOptions.parse(text, Instant.now(), ZoneId.systemDefault())
                        .truncatedTo(ChronoUnit.SECONDS));
        if (written.isPresent() && !written.equals(given)) {
            throw CliException.usage(
                    "The target names another moment than --until; nothing was restored.",
                    "Remove until:" + written.get() + " from the target.");
        }
        return given;
    }

    /** A folder gets the files of a backup as they are, so no logs are replayed for it. */
    private BackupSelection select(ClusterClient cluster, Optional<Instant> moment) throws InterruptedException {
        Unclean unclean = lastClean ? Unclean.SKIP : Unclean.REFUSE;
        boolean wantsFiles = target != null && RestoreSpec.to(target).writesFiles();
        BackupSelection choice = at != null || (wantsFiles && until == null)
                ? RestoreChoice.findWithoutLogs(cluster, backupSpec, at, unclean, dryRun)
                : RestoreChoice.find(cluster, backupSpec, moment, unclean, dryRun);
        if (until != null && choice.namedSource().isEmpty()) {
            throw CliException.usage(
                    "--until replays database logs, but %s is not a database.".formatted(backupSpec),
                    "Name one, as db1:mariadb://shop, or choose a backup with --at.");
        }
        return choice;
    }

    /** Returns the target: a folder, or a named source with the time up to which its logs are replayed. */
    private String resolveTarget(BackupSelection choice, Optional<Instant> moment) {
        String into = Optional.ofNullable(target)
                .or(() -> choice.namedSource()
                        .filter(s -> !s.isTree())
                        .map(Source::toString)
                        .map(WalSource::baseOf))
                .orElseThrow(
                        () -> CliException.usage(
                                "Missing --target: where should the files be restored?",
                                "Add --target DIR, a folder on the client. To restore in place, give the original folder and --overwrite."));
        if (moment.isEmpty() || RestoreSpec.to(into).until().isPresent()) {
            return into;
        }
        if (!Source.isNamed(into)) {
            throw CliException.usage(
                    "--until replays database logs, but " + into + " is a folder.",
                    "Name a database as the target, or choose a backup with --at.");
        }
        Source named = Source.parse(into);
        List<Identifier.Param> params = new ArrayList<>(named.params());
        params.add(Identifier.keyValue("until", moment.get().toString()));
        return new Source(named.method(), named.what(), params).toString();
    }

    private String withStartFlag(String into) {
        if (!start) {
            return into;
        }
        if (!into.startsWith(SourceKind.LIBVIRT.method() + "://")) {
            throw CliException.usage(
                    "--start starts a guest, but " + into + " is not one; nothing was restored.",
                    "Write --target libvirt://NAME, or omit --start.");
        }
        Source guest = Source.parse(into);
        List<Identifier.Param> params = new ArrayList<>(guest.params());
        params.remove(Flag.START.param());
        params.add(Flag.START.param());
        return new Source(guest.method(), guest.what(), params).toString();
    }

    /** Warns if the client has a newer backup that only a lost site is known to have. */
    private static void warnOfStrandedBackup(ClusterClient cluster, PieceView chosen, CommandOutput output) {
        cluster.poll(api -> api.lossLedger()).entries().stream()
                .filter(e ->
                        chosen.client().equals(e.client()) && !chosen.piece().equals(e.piece()))
                .filter(e -> e.state().equals("UNPROTECTED") && e.resolution() == null)
                .filter(e -> e.started().micros() > chosen.backupTime().micros())
                .reduce((_, newer) -> newer)
                .ifPresent(
                        e -> output.note("A newer backup, of %s, was made at the lost site. See: holdfast loss-ledger"
                                .formatted(CliFormat.time(e.started()))));
    }
}
