package io.holdfast.node.cli.clients;

import io.holdfast.common.TerminalEscaper;
import io.holdfast.node.api.GuestApi.GoneGuests;
import io.holdfast.node.api.GuestApi.Guest;
import io.holdfast.node.api.GuestApi.GuestState;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ConfirmationOptions;
import io.holdfast.node.cli.support.ExitCode;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists the guests that a client's backups have found, and settles those that are gone. */
@Command(
        name = "guests",
        description = "List the guests that libvirt://* has found, or acknowledge those that have vanished.",
        footer = {
            "",
            "Example: holdfast client guests host1",
            "         holdfast client guests host1 --acknowledge old01",
            "         holdfast client guests host1 --release old01"
        })
final class ClientGuestsCommand extends ApiCommand {
    @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
    private String client = "";

    @Option(
            names = "--acknowledge",
            paramLabel = "GUEST",
            description = "Stop reporting that this guest is gone, and keep its last backup. May be repeated.")
    private List<String> acknowledged = List.of();

    @Option(
            names = "--release",
            paramLabel = "GUEST",
            description = "Stop reporting it, and let retention expire all its backups. May be repeated.")
    private List<String> released = List.of();

    @Mixin
    private ConfirmationOptions confirmation = new ConfirmationOptions();

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (acknowledged.isEmpty() && released.isEmpty()) {
            List<Guest> guests = cluster.read(api -> api.guests(client));
            output.result(guests, format(guests));
            return ExitCode.DONE;
        }
        if (!acknowledged.isEmpty() && !released.isEmpty()) {
            throw CliException.usage(
                    "--acknowledge and --release cannot be combined.", "Run the command once for each.");
        }
        Saved<List<Guest>> saved;
        if (released.isEmpty()) {
            var request = new GoneGuests(client, acknowledged, confirmation.reason());
            saved = cluster.write(api -> api.acknowledgeGuests(request));
        } else {
            confirmation.require(
                    cluster,
                    "Retention will expire even the last backup of " + String.join(", ", released) + ".",
                    output);
            var request = new GoneGuests(client, released, confirmation.reason());
            saved = cluster.write(api -> api.releaseGuests(request));
        }
        output.printSaved(saved, format(saved.result()));
        return ExitCode.DONE;
    }

    private String format(List<Guest> guests) {
        if (guests.isEmpty()) {
            return "No backup of " + client + " has found a guest yet.";
        }
        CliFormat.Table table = new CliFormat.Table("GUEST", "STATE");
        guests.forEach(guest -> table.row(guest.name(), describe(guest.state())));
        return table
                + guests.stream()
                        .filter(guest -> guest.state() == GuestState.VANISHED)
                        .findFirst()
                        .map(guest -> "\nIf it is gone for good: holdfast client guests %s --acknowledge %s\n"
                                .formatted(
                                        TerminalEscaper.shellQuote(client), TerminalEscaper.shellQuote(guest.name())))
                        .orElse("");
    }

    private static String describe(GuestState state) {
        return switch (state) {
            case PRESENT -> "present";
            case VANISHED -> "vanished; its last backup is kept";
            case ACKNOWLEDGED -> "acknowledged; its last backup is kept";
            case RELEASED -> "released; its backups expire";
        };
    }
}
