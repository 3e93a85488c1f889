package io.holdfast.node.cli.access;

import io.holdfast.node.api.ApprovalApi;
import io.holdfast.node.api.ApprovalApi.Request;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.InServerTerminal;
import io.holdfast.node.cli.support.ShortId;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands for two-person approval. */
@Command(
        name = "approval",
        description = "Two-person approval for changes that destroy data or weaken protection.",
        subcommands = {
            ApprovalCommand.Listing.class,
            ApprovalCommand.Show.class,
            ApprovalCommand.Approve.class,
            ApprovalCommand.Reject.class,
            ApprovalCommand.On.class,
            ApprovalCommand.Off.class,
            ApprovalCommand.Join.class
        },
        footer = {"", "Example: holdfast approval list"})
public final class ApprovalCommand {
    private static String describe(Request request) {
        StringBuilder text = new StringBuilder(
                "Request %s of %s: %s\n".formatted(request.id(), CliFormat.time(request.asked()), request.state()));
        String reasonSuffix = request.reason().isEmpty() ? "." : ": \"" + request.reason() + "\"";
        text.append("%s asks to %s%s\n".formatted(request.by(), request.what(), reasonSuffix));
        request.harm().forEach(line -> text.append("! " + line + "\n"));
        request.details().forEach(line -> text.append("  " + line + "\n"));
        if (request.state() != ApprovalApi.State.WAITING) {
            return text + request.outcome() + "\n";
        }
        return "%sIt has %s of 2 signatures, and expires at %s.\n"
                .formatted(text, request.signed().size(), CliFormat.time(request.until()));
    }

    private static String describeWithNextStep(Request request) {
        if (request.state() != ApprovalApi.State.WAITING) {
            return describe(request);
        }
        String whoSigns = request.hindrance() == null ? "You can sign" : "Another approver must sign";
        return "%s%s: holdfast approval approve %s\n".formatted(describe(request), whoSigns, request.id());
    }

    private static int submitAndPrint(
            ClusterClient cluster, CommandOutput output, Function<NodeApi, Saved<Request>> call) {
        Saved<Request> saved = cluster.write(call);
        if (saved.result().state() == ApprovalApi.State.WAITING) {
            if (InServerTerminal.CURRENT.isBound()) {
                InServerTerminal.CURRENT.get().markAwaitingApproval();
            }
        }
        output.printSaved(saved, describeWithNextStep(saved.result()));
        return ExitCode.DONE;
    }

    /** Base class of the commands that act on one request. */
    abstract static class OfOne extends ApiCommand {
        @Parameters(index = "0", paramLabel = "REQUEST", description = "See: holdfast approval list.")
        private @Nullable ShortId requestId;

        Request findRequest(ClusterClient cluster) {
            List<Request> all = cluster.read(NodeApi::approvals).requests();
            UUID id = Objects.requireNonNull(requestId)
                    .resolve(
                            "request",
                            "holdfast approval list",
                            () -> all.stream().map(Request::id));
            return all.stream()
                    .filter(r -> r.id().equals(id))
                    .findFirst()
                    .orElseThrow(() -> CliException.failed(
                            "There is no request " + id + " for you.", "See: holdfast approval list."));
        }
    }

    /** Base class of the commands that request changes to two-person approval itself. */
    abstract static class RequestCommand extends ApiCommand {
        @Option(
                names = "--reason",
                paramLabel = "TEXT",
                description = "Reason, shown to approvers and in the audit log.")
        String reason = "";
    }

    @Command(
            name = "list",
            description = "Show whether approval is required, the approvers and the requests.",
            footer = {"", "Example: holdfast approval list --json"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            ApprovalApi.Approvals all = cluster.read(NodeApi::approvals);
            CliFormat.Table table = new CliFormat.Table("REQUEST", "STATE", "ASKED", "BY", "TO");
            all.requests()
                    .forEach(r -> table.row(
                            r.id().toString(), r.state().name(), CliFormat.time(r.asked()), r.by(), r.what()));
            String approvalState = all.on()
                    ? "Two-person approval is on. Approvers: " + String.join(", ", all.people())
                    : "Two-person approval is off. To enable it: holdfast approval on";
            output.result(all, approvalState + "\n" + (table.isEmpty() ? "No requests.\n" : table));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "show",
            description = "Show what a request would do.",
            footer = {"", "Example: holdfast approval show 5e6f7a8b"})
    static final class Show extends OfOne {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            Request request = findRequest(cluster);
            output.result(request, describeWithNextStep(request));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "approve",
            description = "Approve a request. It runs as soon as it has two signatures.",
            footer = {"", "Example: holdfast approval approve 5e6f7a8b"})
    static final class Approve extends OfOne {
        @Mixin
        private ConfirmationOptions confirmation = new ConfirmationOptions();

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            Request request = findRequest(cluster);
            confirmation.require(cluster, describe(request).strip(), output);
            var verdict = new ApprovalApi.Verdict(request.id(), confirmation.reason());
            return submitAndPrint(cluster, output, api -> api.approve(verdict));
        }
    }

    @Command(
            name = "reject",
            description = "Reject a request, or withdraw your own. One rejection is enough.",
            footer = {"", "Example: holdfast approval reject 5e6f7a8b --reason 'still needed'"})
    static final class Reject extends OfOne {
        @Option(
                names = "--reason",
                paramLabel = "TEXT",
                description = "Reason, shown to approvers and in the audit log.")
        private String reason = "";

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            UUID id = findRequest(cluster).id();
            return submitAndPrint(cluster, output, api -> api.reject(new ApprovalApi.Verdict(id, reason)));
        }
    }

    @Command(
            name = "on",
            description = "Enable two-person approval. You and whoever approves this become the first approvers.",
            footer = {"", "Example: holdfast approval on"})
    static final class On extends RequestCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            return submitAndPrint(cluster, output, api -> api.switchFourEyes(new ApprovalApi.Switch(true, reason)));
        }
    }

    @Command(
            name = "off",
            description = "Disable two-person approval. This needs two approvers, too.",
            footer = {"", "Example: holdfast approval off --reason 'one administrator is left'"})
    static final class Off extends RequestCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            return submitAndPrint(cluster, output, api -> api.switchFourEyes(new ApprovalApi.Switch(false, reason)));
        }
    }

    @Command(
            name = "join",
            description = "Ask to become an approver. Two approvers must agree.",
            footer = {"", "Example: holdfast approval join --reason 'new in the team'"})
    static final class Join extends RequestCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            return submitAndPrint(cluster, output, api -> api.joinFourEyes(new ApprovalApi.Join(reason)));
        }
    }
}
