package io.holdfast.node.cli.retention;

import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.ChangeImpactPrinter;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Retention;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands for backup retention. */
@Command(
        name = "retention",
        description = {
            "Show or change how long backups are kept.",
            "A backup is kept while any rule matches: P30D (for 30 days), last 3,"
                    + " daily 7, weekly 4, monthly 12, yearly 5; or: forever. The newest backup"
                    + " of a source never expires automatically. Only the leader's clock counts.",
            "DR may keep longer than local: retention set POLICY RETENTION --dr"
                    + " RETENTION. A backup that one site alone keeps is restored from there."
        },
        subcommands = {RetentionCommand.Show.class, RetentionCommand.Set.class, RetentionCommand.ConfirmClock.class},
        footer = {"", "Example: holdfast retention show --pieces"})
public final class RetentionCommand {
    static String describeRetention(PolicyResource policy) {
        String orderNote = policy.drMayExpireFirst() ? " (may expire first)" : "";
        return policy.retention()
                + policy.retentionDr().map(dr -> ", at DR " + dr + orderNote).orElse("");
    }

    @Command(
            name = "show",
            description = "Show the retention of every policy, and why backups stay or expire.",
            footer = {"", "Example: holdfast retention show --pieces"})
    static final class Show extends ApiCommand {
        @Option(names = "--pieces", description = "List every backup with the reason.")
        private boolean listBackups;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            RetentionView view = cluster.write(api -> api.retention());
            StringBuilder text = new StringBuilder();
            CliFormat.Table policies = new CliFormat.Table("POLICY", "RETENTION", "AT DR", ">CLIENTS");
            for (RetentionView.Policy policy : view.policies()) {
                policies.row(
                        policy.name(),
                        policy.retention(),
                        (policy.retentionDr().equals(policy.retention()) ? "the same" : policy.retentionDr())
                                + (policy.drMayExpireFirst() ? ", may expire first" : ""),
                        CliFormat.count(policy.clients()));
            }
            text.append(policies);
            if (listBackups) {
                CliFormat.Table table =
                        new CliFormat.Table("BACKUP", "CLIENT", "BACKED UP", "VERDICT", "REASON", "WHAT");
                for (RetentionView.Piece piece : view.pieces()) {
                    table.row(
                            piece.piece().toString(),
                            piece.clientName(),
                            CliFormat.time(piece.backupTime()),
                            verdict(piece),
                            piece.reason(),
                            piece.source());
                }
                text.append('\n').append(table);
            } else {
                long due = view.pieces().stream()
                        .filter(p -> p.verdict().equals("EXPIRE"))
                        .count();
                long dueAtOne = view.pieces().stream()
                        .filter(p -> p.verdict().equals("KEEP"))
                        .filter(p ->
                                p.sites().stream().anyMatch(s -> s.verdict().equals("EXPIRE")))
                        .count();
                text.append(CliFormat.count(view.pieces().size()))
                        .append(" backups, ")
                        .append(CliFormat.count(due))
                        .append(" expire in the next run")
                        .append(
                                dueAtOne == 0
                                        ? ""
                                        : ", %s of the others at one site".formatted(CliFormat.count(dueAtOne)))
                        .append(". Each of them: --pieces\n");
            }
            output.result(view, text.toString());
            return ExitCode.DONE;
        }

        /** Returns the verdict, per site if the sites differ. */
        private static String verdict(RetentionView.Piece piece) {
            return piece.sites().stream()
                                    .map(RetentionView.AtSite::verdict)
                                    .distinct()
                                    .count()
                            <= 1
                    ? piece.verdict()
                    : piece.sites().stream()
                            .map(s -> s.site() + " " + s.verdict())
                            .collect(Collectors.joining(", "));
        }
    }

    @Command(
            name = "confirm-clock",
            description =
                    "Confirm that the leader's clock is right after it has jumped ahead, so that backups expire again.",
            footer = {"", "Example: holdfast retention confirm-clock"})
    static final class ConfirmClock extends ApiCommand {
        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            confirmation.require(
                    cluster, "Backups will expire by the leader's present time. Check its date first.", output);
            output.result(cluster.write(api -> api.confirmClock()), "The clock is confirmed.");
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "set",
            description = "Change the retention of a policy, including its existing backups.",
            footer = {
                "",
                "Example: holdfast retention set keep-35-days 'P30D, last 3, yearly 5'",
                "         holdfast retention set keep-35-days P30D --dr P90D"
            })
    static final class Set extends ApiCommand {
        @Parameters(index = "0", paramLabel = "POLICY", description = "Name of a policy.")
        private String policy = "";

        @Parameters(index = "1", paramLabel = "RETENTION", description = "Retention rules, or: forever.")
        private String retention = "";

        @Option(
                names = "--dr",
                paramLabel = "RETENTION",
                description = "Retention at DR: rules, forever, or: same. Default: unchanged."
                        + " Shorter than at local only with --dr-may-expire-first.")
        private @Nullable String drRetention;

        @Option(
                names = "--dr-may-expire-first",
                description =
                        "With --dr: DR may expire a backup that local still keeps, once local is known to have it.")
        private boolean drMayExpireFirst;

        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            Retention wanted = Retention.parse(retention);
            if (drMayExpireFirst && drRetention == null) {
                throw CliException.usage("--dr-may-expire-first needs --dr.", "See: holdfast retention set --help.");
            }
            ResourceView old = cluster.findResource(Resource.Type.POLICY, policy)
                    .orElseThrow(() -> CliException.failed(
                            "There is no policy '" + policy + "'.", "See: holdfast retention show."));
            ResourceView changed = withDrRetention(old.with(PolicyResource.RETENTION, wanted.toString()));
            // Parsing rejects an invalid policy before the user is asked to confirm.
            String kept = describeRetention(PolicyResource.of(changed.toResource()));
            String impact = ChangeImpactPrinter.of(cluster, new Requests.Changes(List.of(changed), List.of()))
                    .formatWarnings();
            if (!impact.isEmpty()) {
                output.note(impact.strip());
            }
            confirmation.require(
                    cluster,
                    "Backups that '%s' does not keep expire in a week (undeleteSeconds in node.yml), unless it is changed back."
                            .formatted(kept),
                    output);
            Saved<ResourceView> stored = cluster.put(changed);
            String expiryNote = wanted.forever()
                    ? ""
                    : ". What it no longer keeps expires in a week (undeleteSeconds in node.yml), unless it is changed back.";
            output.printSaved(stored, "Policy %s keeps: %s%s".formatted(policy, kept, expiryNote));
            return ExitCode.DONE;
        }

        private ResourceView withDrRetention(ResourceView view) {
            String there = drRetention;
            if (there == null) {
                return view;
            }
            ResourceView other = there.equals("same")
                    ? view.without(PolicyResource.RETENTION_DR)
                    : view.with(
                            PolicyResource.RETENTION_DR, Retention.parse(there).toString());
            return drMayExpireFirst
                    ? other.with(PolicyResource.DR_MAY_EXPIRE_FIRST, "true")
                    : other.without(PolicyResource.DR_MAY_EXPIRE_FIRST);
        }
    }
}
