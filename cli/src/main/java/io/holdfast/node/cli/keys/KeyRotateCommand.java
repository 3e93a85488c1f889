package io.holdfast.node.cli.keys;

import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.common.Retry;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.enrolment.UnprotectedKeyOption;
import io.holdfast.node.cli.methods.MethodStatementClient;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.OperatorKeyringFiles;
import io.holdfast.node.cli.support.PassphraseReader;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.standard.JobKind;
import io.holdfast.transport.auth.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Replaces the keys that a leaked passphrase has exposed. Progress is read from the cluster, so a rerun resumes the rotation. */
@Command(
        name = "rotate",
        description = {
            "After a leak: set a new passphrase, with new keys for future backups and a new CA for nodes and operators.",
            "",
            "All other passphrases are withdrawn, and each client's next backup is sent in full. Older backups open with"
                    + " the new passphrase, and still with the leaked one and an old copy of the MBR or a store.",
            "If it is interrupted, repeat it with the passphrase that 'key check' accepts. Exit code 6: a node or a WAL job has not followed yet."
        },
        footer = {
            "",
            "Example: holdfast key rotate --root /mnt/usb/root --passphrase-file old.txt --new-passphrase-file new.txt"
        })
final class KeyRotateCommand extends ApiCommand {
    private static final Duration WAL_END_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration WAL_POLL_INTERVAL = Duration.ofMillis(500);
    private static final int MAX_JOBS = 10_000;

    @Option(
            names = "--passphrase-file",
            paramLabel = "FILE",
            description = "First line: a current passphrase. Default: ask.")
    private @Nullable Path passphraseFile;

    @Mixin
    private PassphraseCommand.NewPassphrase newPassphrase = new PassphraseCommand.NewPassphrase();

    @Option(
            names = "--root",
            paramLabel = "DIR",
            description = "The folder root that init made, with the root CA. Default: the one beside ca.")
    private @Nullable Path rootCaFolder;

    @Option(
            names = "--root-passphrase-file",
            paramLabel = "FILE",
            description = "First line: the passphrase from when that folder went offline. Default: the current one.")
    private @Nullable Path rootPassphraseFile;

    @Option(
            names = "--keep-ca",
            description = "Keep the CA. The leaked passphrase and an old MBR can then still create an administrator.")
    private boolean keepCa;

    @Mixin
    private UnprotectedKeyOption unprotected = new UnprotectedKeyOption();

    @Mixin
    private ConfirmationOptions confirmation = new ConfirmationOptions();

    /**
     * @param continued whether this run has finished an earlier rotation, and set no passphrase
     * @param revoked the operators, tokens and portals that must be added again
     * @param voided the vendors that must be trusted again, and the methods that must be added again
     */
    private record Rotated(
            boolean continued,
            int clients,
            boolean newCa,
            List<String> revoked,
            List<String> voided,
            List<String> behind) {}

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws IOException, CertificateException {
        char[] passphrase = PassphraseReader.read(passphraseFile, false);
        Optional<char[]> fromFile = Optional.empty();
        try {
            KeyringEditor editor = new KeyringEditor(cluster, passphrase);
            fromFile = newPassphrase.readFile();
            return rotate(cluster, output, editor, passphrase, fromFile);
        } finally {
            fromFile.ifPresent(fresh -> Arrays.fill(fresh, '\0'));
            Arrays.fill(passphrase, '\0');
        }
    }

    /** @param fromFile the new passphrase, if it was given in a file */
    private int rotate(
            ClusterClient cluster,
            CommandOutput output,
            KeyringEditor editor,
            char[] passphrase,
            Optional<char[]> fromFile)
            throws IOException, CertificateException {
        IssuerRotation issuers = new IssuerRotation(cluster);
        DomainRotation domains = new DomainRotation(cluster, editor);
        boolean unfinished = domains.isUnfinished() || mustReplaceCa(issuers, editor);
        // A passphrase that is not set yet begins a new rotation, which also finishes the old one.
        boolean continues = unfinished
                && fromFile.map(fresh -> editor.nameOf(fresh).isPresent()).orElse(true);
        Optional<Saved<?>> saved = Optional.empty();
        if (continues) {
            output.note("An earlier rotation is unfinished. It is continued; the passphrase stays.");
        } else {
            saved = Optional.of(startRotation(cluster, output, editor, passphrase, fromFile));
        }
        boolean newCa = mustReplaceCa(issuers, editor);
        // Must come first: agents will refuse a move that is signed under the former CA.
        issuers.recertifySelf(editor.memberCa());
        Set<UUID> oldWalJobs = domains.isUnfinished() ? openWalJobs(cluster) : Set.of();
        DomainRotation.Moved moved = domains.moveClients(unprotected);
        boolean inUse = !KeyReleaseCommand.warnOfPending(cluster) && awaitEnd(cluster, oldWalJobs);
        List<String> behind = editor.awaitNodes();
        List<String> revoked = List.of();
        List<String> voided = List.of();
        if (newCa) {
            IssuerRotation.requireNoMissingNodes(behind);
            revoked = issuers.finish(editor.memberCa(), confirmation.reason());
            voided = new MethodStatementClient(cluster).voidSubjects();
        }
        Rotated result = new Rotated(continues, moved.clients(), newCa, revoked, voided, behind);
        Optional<Saved<?>> first = saved;
        moved.saved()
                .or(() -> first)
                .ifPresentOrElse(
                        last -> output.printSaved(last.with(result), formatResult(result)),
                        () -> output.result(result, formatResult(result)));
        return behind.isEmpty() && inUse ? ExitCode.DONE : ExitCode.INCOMPLETE;
    }

    private boolean mustReplaceCa(IssuerRotation issuers, KeyringEditor editor) {
        return !keepCa && issuers.isUnfinished(editor.memberCa().chain().getFirst());
    }

    private static Set<UUID> openWalJobs(ClusterClient cluster) {
        return cluster.write(api -> api.jobs(new Requests.JobFilter(null, JobView.State.OPEN, MAX_JOBS))).stream()
                .filter(job -> job.jobKind() == JobKind.CONTINUOUS)
                .map(JobView::id)
                .collect(Collectors.toSet());
    }

    /**
     * Waits for the leader to end these WAL jobs, which store new transactions under the old keys.
     *
     * @return false on timeout
     */
    private static boolean awaitEnd(ClusterClient cluster, Set<UUID> walJobs) {
        Retry retry = Retry.upTo(WAL_END_TIMEOUT, WAL_POLL_INTERVAL);
        if (!walJobs.isEmpty() && !retry.until(() -> Collections.disjoint(walJobs, openWalJobs(cluster)))) {
            cluster.note("A WAL job with the old keys has not ended yet. See: holdfast jobs");
            return false;
        }
        return true;
    }

    /** Checks the preconditions, asks for confirmation, and writes the new keyring and keys. */
    private Saved<?> startRotation(
            ClusterClient cluster,
            CommandOutput output,
            KeyringEditor editor,
            char[] passphrase,
            Optional<char[]> fromFile)
            throws IOException {
        Path home = cluster.context().clusterDir();
        Path rootFolder = rootCaFolder == null ? ClusterFolderLayout.rootCaFolder(home) : rootCaFolder;
        Optional<CertificateAuthority> rootCa = Optional.empty();
        if (!keepCa) {
            rootCa = Optional.of(openRoot(cluster, rootFolder, passphrase));
            new IssuerRotation(cluster).checkPreconditions();
        }
        unprotected.requireDrOrAccepted(cluster);
        char[] fresh = fromFile.isPresent() ? fromFile.get() : newPassphrase.read();
        try {
            editor.requireUnused(fresh);
            confirmation.require(
                    cluster,
                    "All other passphrases will be withdrawn, and each client's next backup is sent in full."
                            + (keepCa
                                    ? ""
                                    : " All other operators, all tokens and all portals will be revoked, and running jobs may fail."),
                    output);
            CertificateAuthority members = rootCa.map(ca -> IssuerRotation.successor(ca, editor.memberCa()))
                    .orElse(editor.memberCa());
            output.note(
                    "Rotating. The leaked keys work until this command has succeeded: if it is interrupted, repeat it.");
            Saved<?> saved = editor.rotate(fresh, members);
            if (rootCa.isPresent()) {
                OperatorKeyringFiles.resealRoot(rootFolder, rootCa.get(), editor.keyring(), output::note);
            }
            return saved;
        } finally {
            Arrays.fill(fresh, '\0');
        }
    }

    private CertificateAuthority openRoot(ClusterClient cluster, Path folder, char[] current) throws IOException {
        if (!Files.isDirectory(folder)) {
            throw CliException.usage(
                    "There is no root CA in " + folder + "; nothing was changed.",
                    "Fetch the folder root that init made, and name it with --root. If it is lost: --keep-ca.");
        }
        char[] passphrase =
                rootPassphraseFile == null ? current.clone() : PassphraseReader.read(rootPassphraseFile, false);
        try {
            CertificateAuthority opened =
                    CertificateAuthority.open(folder, passphrase, InstantSource.system(), new SecureRandom());
            if (!opened.chain().isEmpty()
                    || !opened.root().equals(cluster.identity().root())) {
                throw CliException.usage(
                        "%s is not the root CA of cluster %s; nothing was changed."
                                .formatted(folder, cluster.context().name()),
                        "Name the folder root that init made with --root.");
            }
            return opened;
        } catch (WrongPassphrase e) {
            throw CliException.failed(
                    "The passphrase does not open the root CA in %s; nothing was changed.".formatted(folder),
                    "Give the passphrase from when it went offline with --root-passphrase-file."
                            + PassphraseReader.RAW_ADVICE);
        } finally {
            Arrays.fill(passphrase, '\0');
        }
    }

    private static String formatResult(Rotated result) {
        String continuedNote = result.continued()
                ? "This has finished an earlier rotation, and set no passphrase. After another leak, run it again.\n"
                : "";
        String caNote = result.newCa()
                ? "The former CA is revoked. Nodes and users have new certificates; agents get theirs when a node next reaches them.\n"
                : "The CA is unchanged: an earlier passphrase and an old MBR may still create an administrator.\n";
        String revokedNote = result.revoked().isEmpty()
                ? ""
                : "Revoked, to be added again: %s\n".formatted(String.join(", ", result.revoked()));
        String voidedNote = result.voided().isEmpty()
                ? ""
                : "Void, since their signers are revoked: %s. Agents accept no such package or hook until you trust the vendor, or add the method or hook, again. See: holdfast method list, holdfast hook list\n"
                        .formatted(String.join(", ", result.voided()));
        return "The keys are rotated. The next backup of %s is sent in full, with new keys.\n%s%s%s%s%sReplace your copies of mbr.json with a node's.\n"
                .formatted(
                        Counts.of(result.clients(), "client"),
                        continuedNote,
                        caNote,
                        revokedNote,
                        voidedNote,
                        PassphraseCommand.outdatedNodesWarning(result.behind()));
    }
}
