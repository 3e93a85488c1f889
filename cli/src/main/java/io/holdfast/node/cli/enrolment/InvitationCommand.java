package io.holdfast.node.cli.enrolment;

import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.Invitation;
import io.holdfast.standard.Resource;
import io.holdfast.transport.tls.RevocationLookup;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Commands for pending invitations. */
@Command(
        name = "invitation",
        description = "Invitations: join commands that were issued and not yet used.",
        subcommands = {InvitationCommand.Listing.class, InvitationCommand.Withdraw.class},
        footer = {"", "Example: holdfast invitation list"})
public final class InvitationCommand {
    @Command(
            name = "list",
            description = "List the invitations. No token can be shown again.",
            footer = {"", "Example: holdfast invitation list --json"})
    static final class Listing extends ApiCommand {
        private record Shown(String invitation, String by, String until, String state) {}

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            RevocationLookup revocations = RevokeSupport.fetchRevocations(cluster);
            Instant now = InstantSource.system().instant();
            List<Shown> shown = new ArrayList<>();
            for (Invitation one : cluster.resources(Resource.Type.INVITATION, Invitation::of)) {
                String state = one.isClaimed()
                        ? "used, not finished"
                        : one.invalidReason(now, revocations).orElse("open");
                shown.add(new Shown(one.name(), one.invitedBy(), one.until().toString(), state));
            }
            CliFormat.Table table = new CliFormat.Table("INVITATION", "BY", "UNTIL", "STATE");
            shown.forEach(s -> table.row(s.invitation(), s.by(), s.until(), s.state()));
            output.result(shown, table.toStringOr("No open invitations."));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "withdraw",
            description = "Invalidate an unused join command.",
            footer = {"", "Example: holdfast invitation withdraw client/db1/local"})
    static final class Withdraw extends ApiCommand {
        @Parameters(index = "0", paramLabel = "INVITATION", description = "See: holdfast invitation list.")
        private String name = "";

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            ResourceView found = cluster.findResource(Resource.Type.INVITATION, name)
                    .orElseThrow(() -> CliException.failed(
                            "There is no invitation " + name + ".",
                            "If it was used, revoke whoever joined. See: holdfast invitation list."));
            output.printSaved(
                    cluster.write(api -> api.deleteResource(found.id())),
                    "Invitation "
                            + name
                            + " is withdrawn."
                            + (Invitation.of(found.toResource()).isClaimed()
                                    ? " It was already used: whoever joined keeps access until revoked."
                                    : ""));
            return ExitCode.DONE;
        }
    }
}
