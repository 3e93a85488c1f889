package io.holdfast.node.console.setup;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.cli.forms.FilledCommandForm;
import io.holdfast.node.console.CommandRun;
import io.holdfast.node.console.CommandRunner;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.console.setup.ClientOnboardingProgress.Agent;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The page that gives a client a stand-in at DR, and shows whether its agent has joined.
 *
 * @param agent the stand-in's agent; null while the client has no stand-in
 * @param address the value of the address field
 * @param error why the form was refused
 */
public record StandInPage(
        String client,
        @Nullable Agent agent,
        String address,
        @Nullable ApiException error) {
    private static final String COMMAND = "client enrol";

    public static String path(String client) {
        return PageLinks.clientPage(client) + "/stand-in";
    }

    /** Whether the user may use this page. */
    public static boolean isAvailable(ConsoleRequest request) {
        return CommandRunner.canRun(request, COMMAND);
    }

    public String title() {
        if (agent == null) {
            return "Which machine replaces " + client + " at DR?";
        }
        return agent.joined()
                ? agent.host() + " is the stand-in of " + client
                : "The stand-in of " + client + " waits for its agent";
    }

    /** Returns the {@code holdfast} command that the form runs. */
    public String command() {
        return PageLinks.command("client", "enrol", client, "--dr-address", address.isEmpty() ? "HOST" : address);
    }

    static StandInPage of(ConsoleRequest request, String name, CommandRunner commandRunner) {
        CommandRunner.requirePermission(request, CommandFormSpec.find(COMMAND).orElseThrow());
        Resource client = ClientOnboardingProgress.requireClient(request, name);
        // Not from the cache: without its new invitation, a replaced agent counts as joined.
        Agent agent = ClientOnboardingProgress.agents(
                        client,
                        request.api().resources("invitation"),
                        ClientOnboardingProgress.joinCommands(
                                commandRunner.runsOf(request.user().caller()), name))
                .stream()
                .filter(one -> one.site().equals(Site.DR.word()))
                .findFirst()
                .orElse(null);
        return new StandInPage(
                name,
                agent,
                ClientResource.of(client).drAddress().map(Endpoint::toString).orElse(""),
                null);
    }

    static HttpResponse<?> add(ConsoleRequest request, String name, CommandRunner commandRunner) {
        StandInPage page = of(request, name, commandRunner);
        String address = request.field("address").strip();
        try {
            // Without an address, the command would give both agents a new secret.
            if (address.isEmpty()) {
                throw ApiException.usage(
                        "The stand-in needs an address.",
                        "Give the host name of a machine that the DR site can reach.");
            }
            Map<String, String> values = Map.of(
                    "0", name,
                    "dr-address", address,
                    "passphrase-file", request.field("passphrase"));
            CommandRun run = commandRunner.run(request, FilledCommandForm.of(COMMAND, values), "", true);
            if (run.state() == CommandRun.State.WAITING) {
                return request.redirectWithToast("/approvals", "Not added yet: it waits for a second person");
            }
            var _ = run.parseJson(ClientOnboardingProgress.Added.class);
            return request.redirect(path(name));
        } catch (ApiException e) {
            return request.render("setup/standIn", new StandInPage(name, page.agent(), address, e));
        }
    }
}
