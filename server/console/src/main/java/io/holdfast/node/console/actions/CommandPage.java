package io.holdfast.node.console.actions;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.cli.forms.FilledCommandForm;
import io.holdfast.node.cli.forms.FormField;
import io.holdfast.node.cli.support.TypedPassphrase;
import io.holdfast.node.console.CommandRun;
import io.holdfast.node.console.CommandRunner;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The page of one command: its form, its output, or both.
 *
 * @param returnPath the page that the user came from; may be empty
 * @param error why the command was not started
 */
public record CommandPage(
        CommandFormSpec offer,
        @Nullable CommandForm form,
        @Nullable CommandRunView outcome,
        @Nullable ApiException error,
        String back) {
    public String title() {
        String what = form == null ? offer.title() : form.title();
        return outcome == null ? what : what + ": " + outcome.state().words();
    }

    /** Whether the run suggests that a secret is needed, whose field may be collapsed. */
    public boolean wantsSecret() {
        return lostSecret()
                || (outcome != null && outcome.run().notes().matches("(?is).*pass(phrase|word).*"));
    }

    /** Whether the run was given a secret, which the form does not retain. */
    public boolean lostSecret() {
        String line = outcome == null ? "" : outcome.run().line();
        return offer.inputs().stream()
                .anyMatch(i -> i.form() == FormField.Form.SECRET && line.contains(i.option()));
    }

    public boolean is(CommandRun.State state) {
        return outcome != null && outcome.state() == state;
    }

    static HttpResponse<?> show(ConsoleRequest visit, String path, CommandRunner commands) {
        CommandFormSpec offer = offer(visit, path);
        if (!visit.field("preview").isEmpty()) {
            return visit.page("actions/line", CommandForm.line(offer, sent(visit, offer)));
        }
        if (visit.field("run").isEmpty()) {
            Map<String, String> linked =
                    offer.inputs().stream()
                            .map(FormField::key)
                            .filter(key -> !visit.fields(key).isEmpty())
                            .collect(
                                    Collectors.toMap(
                                            key -> key,
                                            key -> String.join("\n", visit.fields(key))));
            return visit.page(
                    "actions/do",
                    new CommandPage(
                            offer, CommandForm.of(visit, offer, linked), null, null, back(visit)));
        }
        CommandRun run = run(visit, offer, commands);
        if (!visit.field("download").isEmpty()) {
            return download(run, visit.field("download").equals("notes"));
        }
        CommandRunView outcome = CommandRunView.of(run);
        CommandForm again =
                outcome.state().asksAgain() ? CommandForm.of(visit, offer, run.values()) : null;
        return visit.page("actions/do", new CommandPage(offer, again, outcome, null, back(visit)));
    }

    private static Map<String, String> sent(ConsoleRequest visit, CommandFormSpec offer) {
        return CommandForm.changed(
                offer,
                key ->
                        key.equals(FormField.ROLES_KEY)
                                ? RolesField.of(visit.fields(key)).text()
                                : visit.field(key));
    }

    static HttpResponse<?> submit(ConsoleRequest visit, String path, CommandRunner commands) {
        CommandFormSpec offer = offer(visit, path);
        if (!visit.field("run").isEmpty()) {
            CommandRun run = run(visit, offer, commands);
            run.stop();
            run.await(Duration.ofSeconds(1));
            return visit.go(run.address(back(visit)));
        }
        FilledCommandForm invocation = new FilledCommandForm(offer, sent(visit, offer));
        try {
            for (FormField input : offer.inputs()) {
                if (CommandForm.isTypedTwice(input)) {
                    TypedPassphrase.check(
                            visit.field(input.key()), visit.field(CommandForm.AGAIN + input.key()));
                }
            }
            return commands.show(
                    visit, invocation, confirmation(visit, invocation, commands), back(visit));
        } catch (ApiException e) {
            return visit.page(
                            "actions/do",
                            new CommandPage(
                                    offer,
                                    CommandForm.of(visit, offer, invocation.values()),
                                    null,
                                    e,
                                    back(visit)))
                    .status(e.httpStatus());
        }
    }

    /**
     * Returns the typed confirmation; empty if a field has changed since the user saw the consequences, so that the command
     * asks again.
     */
    private static String confirmation(
            ConsoleRequest visit, FilledCommandForm invocation, CommandRunner commands) {
        String told = visit.field("confirms");
        boolean same =
                told.isEmpty()
                        || commands.of(visit.person().caller()).stream()
                                .anyMatch(run ->
                                        run.id().equals(told)
                                                && essence(run.values())
                                                        .equals(essence(invocation.values())));
        return same ? visit.field("confirm") : "";
    }

    private static Map<String, String> essence(Map<String, String> values) {
        Map<String, String> essence = new HashMap<>(values);
        essence.remove("reason");
        return essence;
    }

    private static CommandFormSpec offer(ConsoleRequest visit, String path) {
        String words = path.replace('/', ' ');
        CommandFormSpec offer =
                CommandFormSpec.find(words)
                        .orElseThrow(() ->
                                new ApiException(
                                        ApiException.Kind.NOT_FOUND,
                                        "The console has no command " + words + ".",
                                        CommandFormSpec.excluded()
                                                .getOrDefault(words, "See All commands.")));
        CommandRunner.require(visit, offer);
        return offer;
    }

    private static CommandRun run(
            ConsoleRequest visit, CommandFormSpec offer, CommandRunner commands) {
        return commands.named(visit)
                .filter(run -> run.offer().equals(offer))
                .orElseThrow(() ->
                        new ApiException(
                                ApiException.Kind.NOT_FOUND,
                                "This node has no such output of yours.",
                                "Output is kept for half an hour at most, by the node that ran the command. The audit log says what was changed."));
    }

    private static String back(ConsoleRequest visit) {
        return visit.field("back").isEmpty() ? "" : PageLinks.local(visit.field("back"));
    }

    private static HttpResponse<?> download(CommandRun run, boolean notes) {
        if (!notes && (run.isCut() || run.state() == CommandRun.State.RUNNING)) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "The console does not have all of this output.",
                    "Ask for less, or run it in a shell: " + run.line());
        }
        String text = notes ? run.notes() : run.result();
        String words = run.offer().commandName();
        String name =
                words.equals("export") && text.startsWith("#")
                        ? "cluster.yaml"
                        : words.replace(' ', '-') + ".txt";
        return HttpResponse.ok(text.getBytes(StandardCharsets.UTF_8))
                .contentType("application/octet-stream")
                .header("Content-Disposition", "attachment; filename=\"" + name + "\"");
    }
}
