package io.holdfast.node.cli.storage;

import io.holdfast.common.InputFiles;
import io.holdfast.common.Retry;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.VaultApi;
import io.holdfast.node.api.VaultText;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.DurationConverter;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.resourcefile.ApplyPlan;
import io.holdfast.standard.ByteSize;
import io.holdfast.standard.Resource;
import io.holdfast.standard.VaultResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The vault-specific commands. {@code ResourceCommandFactory} supplies {@code add}, {@code set} and {@code remove}. */
@Command(
        name = "vault",
        subcommands = {
            VaultCommand.Listing.class,
            VaultCommand.Show.class,
            VaultCommand.Prepare.class,
            VaultCommand.Check.class,
            VaultCommand.Wait.class
        },
        footer = {
            "",
            "Example: holdfast vault add offsite s3://acme-vault --credentials key.txt",
            "         holdfast vault add shelf /mnt/usb --removable"
        })
public final class VaultCommand {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /** The fields that say where a vault is, and how it is reached. */
    private static final Set<String> PLACE_FIELDS = Set.of("location", "endpoint", "region", "ca");

    private static boolean changesPlace(ApplyPlan.Change change) {
        return change.fields().stream().anyMatch(field -> PLACE_FIELDS.contains(field.key()));
    }

    /** Returns what is left to do after {@code apply}, which prepares no place and has no key. */
    public static List<String> stepsAfterApply(ApplyPlan.Change change) {
        if (!changesPlace(change)) {
            return List.of();
        }
        VaultResource vault = VaultResource.of(change.resource().toResource());
        return List.of("Vault %s gets nothing until its place is prepared: %s"
                .formatted(
                        vault.name(),
                        vault.bucket().isPresent()
                                ? "holdfast vault set " + vault.name() + " --credentials FILE"
                                : "holdfast vault prepare " + vault.name()));
    }

    private static ResourceView prepare(ClusterClient cluster, ResourceView vault, @Nullable String key) {
        return cluster.write(api -> api.prepareVault(new VaultApi.VaultPreparation(vault, key)));
    }

    /** The key option of {@code add} and {@code set}. The leader tries the key, and seals it. */
    public static final class Credentials {

        @Option(
                names = "--credentials",
                paramLabel = "FILE",
                description =
                        "For s3://: a file with the lines aws_access_key_id = ID and aws_secret_access_key = SECRET."
                                + " For azure://: a file with the account's key or a shared access signature.")
        private @Nullable Path file;

        public boolean isGiven() {
            return file != null;
        }

        /** Has the leader prepare the vault's place, if that or the key is new, and returns the change to save. */
        public ApplyPlan.Change prepared(ApplyPlan.Change change, ClusterClient cluster) throws IOException {
            if (!isGiven() && !changesPlace(change)) {
                return change;
            }
            List<ApplyPlan.Difference> fields = new ArrayList<>(change.fields());
            // A certificate would fill the screen.
            fields.replaceAll(field -> field.key().equals("ca")
                    ? new ApplyPlan.Difference(
                            "ca",
                            field.before().isEmpty() ? "" : "the old one",
                            field.after().isEmpty() ? "" : "given")
                    : field);
            if (isGiven()) {
                boolean hadKey = change.resource().info().containsKey(VaultResource.SEALED_KEY);
                fields.add(new ApplyPlan.Difference("credentials", hadKey ? "the old ones" : "", "sealed"));
            }
            return new ApplyPlan.Change(
                    change.verb(), change.kind(), prepare(cluster, change.resource(), read()), fields);
        }

        private @Nullable String read() throws IOException {
            if (file == null) {
                return null;
            }
            if (!Files.isReadable(file) || Files.isDirectory(file)) {
                // Do not print the file name: the user may have passed the key itself.
                throw CliException.usage(
                        "The file given with --credentials cannot be read.", "Write the key into one.");
            }
            return InputFiles.readText(file);
        }
    }

    @Command(
            name = "list",
            description = "List the vaults, and how far each is.",
            footer = {"", "Example: holdfast vault list"})
    static final class Listing extends ApiCommand {

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<VaultView> all = cluster.read(NodeApi::vaults);
            CliFormat.Table table = new CliFormat.Table("VAULT", "LOCATION", "KEEP", "GROUPS", "LOCK", "STATE");
            for (VaultView vault : all) {
                table.row(
                        vault.name(),
                        vault.location(),
                        vault.keep(),
                        formatGroups(vault),
                        VaultText.lock(vault),
                        formatState(vault));
            }
            output.result(all, table.toStringOr("No vaults yet. See: holdfast vault add --help"));
            return ExitCode.DONE;
        }
    }

    private static String formatGroups(VaultView vault) {
        return vault.groups().isEmpty() ? "all" : String.join(", ", vault.groups());
    }

    private static String formatState(VaultView vault) {
        return VaultText.progress(vault, Instant.now())
                + (vault.waiting() == 0 ? "" : "; " + Counts.of(vault.waiting(), "backup waits", "backups wait"))
                + (vault.problem() == null ? "" : "; " + vault.problem());
    }

    /** Base class of the commands about one vault. */
    abstract static class Named extends ApiCommand {

        @Parameters(index = "0", paramLabel = "NAME", description = "The vault.")
        String name = "";

        final VaultView view(ClusterClient cluster) {
            return cluster.poll(NodeApi::vaults).stream()
                    .filter(vault -> vault.name().equals(name))
                    .findFirst()
                    .orElseThrow(() -> CliException.notListed("vault", name));
        }

        final ResourceView resource(ClusterClient cluster) {
            return cluster.findResource(Resource.Type.VAULT, name)
                    .orElseThrow(() -> CliException.notListed("vault", name));
        }

        /** Shows the vault's progress until {@code isOver} holds, and returns the last view. */
        final VaultView follow(ClusterClient cluster, CommandOutput output, Predicate<VaultView> isOver) {
            try (CommandOutput.Progress progress = output.progress()) {
                while (true) {
                    VaultView vault = view(cluster);
                    progress.show("Vault %s: %s; %s sent"
                            .formatted(name, formatState(vault), CliFormat.bytes(vault.sentBytes())));
                    if (isOver.test(vault) || !Retry.trySleep(POLL_INTERVAL)) {
                        return vault;
                    }
                }
            }
        }

        final void print(CommandOutput output, Object json, VaultView vault, String verdict) {
            output.result(json, "Vault %s (%s) %s.".formatted(name, VaultText.lock(vault), verdict));
        }
    }

    @Command(
            name = "show",
            description = "Show a vault, and each of its disks that the leader has seen.",
            footer = {"", "Example: holdfast vault show offsite"})
    static final class Show extends Named {

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            VaultView vault = view(cluster);
            VaultResource settings = VaultResource.of(resource(cluster).toResource());
            CliFormat.Table table = new CliFormat.Table("VAULT", name);
            table.row("location", vault.location() + (vault.removable() ? ", removable" : ""));
            if (!settings.access().endpoint().isEmpty()) {
                table.row("endpoint", settings.access().endpoint());
            }
            table.row("keep", vault.keep());
            table.row("groups", formatGroups(vault));
            settings.rate().ifPresent(rate -> table.row("rate", ByteSize.of(rate) + "/s"));
            table.row("lock", VaultText.lock(vault));
            table.row("state", formatState(vault));
            VaultText.rescued(vault).ifPresent(text -> table.row("note", text));
            CliFormat.Table disks = new CliFormat.Table("ID", "PRESENT", ">BACKUPS", ">SIZE", "WRITTEN", "CHECKED");
            for (VaultView.Disk disk : vault.disks()) {
                disks.row(
                        disk.id().toString(),
                        disk.present() ? "yes" : "no",
                        CliFormat.count(disk.backups()),
                        CliFormat.bytes(disk.bytes()),
                        CliFormat.time(disk.written()),
                        CliFormat.time(disk.checked()));
            }
            output.result(
                    vault, table + "\n" + disks.toStringOr("Its content is unknown: the leader has not seen it."));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "prepare",
            description =
                    "Mark the empty disk that is mounted at a vault's folder as one of its disks. No other is written to.",
            footer = {"", "Example: holdfast vault prepare shelf"})
    static final class Prepare extends Named {

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            output.result(
                    prepare(cluster, resource(cluster), null),
                    "Prepared. To wait until it has every backup: holdfast vault wait " + name);
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "check",
            description = {
                "Check now that a vault's backups are complete, read samples back, and free its space.",
                "Exit code 0 if it is intact, 1 if it is not or cannot be read, 4 if the check broke off."
            },
            footer = {"", "Example: holdfast vault check offsite"})
    static final class Check extends Named {

        enum Verdict {
            INTACT(ExitCode.DONE),
            FAILED(ExitCode.FAILED),
            UNKNOWN(ExitCode.UNKNOWN);

            final int exitCode;

            Verdict(int exitCode) {
                this.exitCode = exitCode;
            }
        }

        public record Result(Verdict verdict, VaultView vault) {}

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            Optional<Moment> before = view(cluster).lastChecked();
            var _ = cluster.write(api -> api.checkVault(new VaultApi.VaultCheck(name)));
            // Under steady backups it stays BUSY after the check.
            VaultView vault =
                    follow(cluster, output, now -> now.state() != VaultView.State.BUSY || isCheckedSince(now, before));
            Verdict verdict = verdictOf(vault, before);
            print(
                    output,
                    new Result(verdict, vault),
                    vault,
                    switch (verdict) {
                        case INTACT -> "is intact";
                        case UNKNOWN -> "was not checked to the end; repeat the command";
                        case FAILED ->
                            vault.state() == VaultView.State.AWAY
                                    ? "was not checked: no disk of it is mounted"
                                    : "is " + formatState(vault);
                    });
            return verdict.exitCode;
        }

        private static Verdict verdictOf(VaultView vault, Optional<Moment> checkedBefore) {
            return switch (vault.state()) {
                case FAILING, AWAY -> Verdict.FAILED;
                case UNKNOWN, BUSY, CURRENT -> isCheckedSince(vault, checkedBefore) ? Verdict.INTACT : Verdict.UNKNOWN;
            };
        }

        private static boolean isCheckedSince(VaultView vault, Optional<Moment> before) {
            return vault.lastChecked().map(Moment::micros).orElse(0L)
                    > before.map(Moment::micros).orElse(0L);
        }
    }

    @Command(
            name = "wait",
            description = {
                "Wait until a vault has every backup that it should. A removable disk can then be pulled.",
                "Exit code 1 if the vault keeps failing, 4 if the time is up."
            },
            footer = {"", "Example: holdfast vault wait shelf --timeout 8h"})
    static final class Wait extends Named {

        /** A vault that was just mended is FAILING until its feeder tries again. */
        private static final Duration FAILURE_GRACE = Duration.ofMinutes(1);

        @Option(
                names = "--timeout",
                paramLabel = "TIME",
                converter = DurationConverter.class,
                description = "Give up after this time, as in 8h. Default: never.")
        private @Nullable Duration timeout;

        private final long beganNanos = System.nanoTime();
        private long notFailingNanos = beganNanos;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            VaultView vault = follow(cluster, output, this::isOver);
            if (vault.state() == VaultView.State.CURRENT) {
                print(
                        output,
                        vault,
                        vault,
                        vault.removable() ? "is current: unmount its disk, and it can be pulled" : "is current");
                return ExitCode.DONE;
            }
            print(
                    output,
                    vault,
                    vault,
                    (vault.state() == VaultView.State.AWAY ? "has no disk mounted: " : "is not current: ")
                            + formatState(vault));
            return vault.state() == VaultView.State.FAILING ? ExitCode.FAILED : ExitCode.UNKNOWN;
        }

        private boolean isOver(VaultView vault) {
            long now = System.nanoTime();
            if (vault.problem() == null) { // it stays during each new try
                notFailingNanos = now;
            }
            return vault.state() == VaultView.State.CURRENT
                    || (vault.state() == VaultView.State.FAILING && now - notFailingNanos > FAILURE_GRACE.toNanos())
                    || (timeout != null && Duration.ofNanos(now - beganNanos).compareTo(timeout) > 0);
        }
    }
}
