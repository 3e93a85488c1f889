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
        CommandFormSpec spec,
        @Nullable CommandForm form,
        @Nullable CommandRunView outcome,
        @Nullable ApiException error,
        String returnPath) {
    public String title() {
        String what = form == null ? spec.title() : form.title();
        return outcome == null ? what : what + ": " + outcome.state().label();
    }

    /** Whether the run suggests that a secret is needed, whose field may be collapsed. */
    public boolean needsSecret() {
        return mustRetypeSecret() || (outcome != null && outcome.run().stderr().matches("(?is).*pass(phrase|word).*"));
    }

    /** Whether the run was given a secret, which the form does not retain. */
    public boolean mustRetypeSecret() {
        String line = outcome == null ? "" : outcome.run().commandLine();
        return spec.inputs().stream().anyMatch(i -> i.form() == FormField.Form.SECRET && line.contains(i.option()));
    }

    public boolean isInState(CommandRun.State state) {
        return outcome != null && outcome.state() == state;
    }

    static HttpResponse<?> show(ConsoleRequest request, String path, CommandRunner commandRunner) {
        CommandFormSpec spec = requireSpec(request, path);
        if (!request.field("preview").isEmpty()) {
            return request.render("actions/line", CommandForm.commandLine(spec, submittedValues(request, spec)));
        }
        if (request.field("run").isEmpty()) {
            Map<String, String> linked = spec.inputs().stream()
                    .map(FormField::key)
                    .filter(key -> !request.fields(key).isEmpty())
                    .collect(Collectors.toMap(key -> key, key -> String.join("\n", request.fields(key))));
            return request.render(
                    "actions/do",
                    new CommandPage(spec, CommandForm.of(request, spec, linked), null, null, returnPath(request)));
        }
        CommandRun run = requireRun(request, spec, commandRunner);
        if (!request.field("download").isEmpty()) {
            return download(run, request.field("download").equals("notes"));
        }
        CommandRunView outcome = CommandRunView.of(run);
        CommandForm again = outcome.state().showsFormAgain() ? CommandForm.of(request, spec, run.formValues()) : null;
        return request.render("actions/do", new CommandPage(spec, again, outcome, null, returnPath(request)));
    }

    private static Map<String, String> submittedValues(ConsoleRequest request, CommandFormSpec spec) {
        return CommandForm.changedValues(
                spec,
                key -> key.equals(FormField.ROLES_KEY)
                        ? RolesField.of(request.fields(key)).toArgument()
                        : request.field(key));
    }

    static HttpResponse<?> submit(ConsoleRequest request, String path, CommandRunner commandRunner) {
        CommandFormSpec spec = requireSpec(request, path);
        if (!request.field("run").isEmpty()) {
            CommandRun run = requireRun(request, spec, commandRunner);
            run.stop();
            run.await(Duration.ofSeconds(1));
            return request.redirect(run.url(returnPath(request)));
        }
        FilledCommandForm invocation = new FilledCommandForm(spec, submittedValues(request, spec));
        try {
            for (FormField input : spec.inputs()) {
                if (CommandForm.isTypedTwice(input)) {
                    TypedPassphrase.check(
                            request.field(input.key()), request.field(CommandForm.REPEAT_PREFIX + input.key()));
                }
            }
            return commandRunner.runAndRedirect(
                    request, invocation, confirmation(request, invocation, commandRunner), returnPath(request));
        } catch (ApiException e) {
            return request.render(
                            "actions/do",
                            new CommandPage(
                                    spec,
                                    CommandForm.of(request, spec, invocation.values()),
                                    null,
                                    e,
                                    returnPath(request)))
                    .status(e.httpStatus());
        }
    }

    /**
     * Returns the typed confirmation; empty if a field has changed since the user saw the consequences, so that the command
     * asks again.
     */
    private static String confirmation(
            ConsoleRequest request, FilledCommandForm invocation, CommandRunner commandRunner) {
        String confirmedRunId = request.field("confirms");
        boolean same = confirmedRunId.isEmpty()
                || commandRunner.runsOf(request.user().caller()).stream()
                        .anyMatch(run -> run.id().equals(confirmedRunId)
                                && withoutReason(run.formValues()).equals(withoutReason(invocation.values())));
        return same ? request.field("confirm") : "";
    }

    private static Map<String, String> withoutReason(Map<String, String> values) {
        Map<String, String> copy = new HashMap<>(values);
        copy.remove("reason");
        return copy;
    }

    private static CommandFormSpec requireSpec(ConsoleRequest request, String path) {
        String words = path.replace('/', ' ');
        CommandFormSpec spec = CommandFormSpec.find(words)
                .orElseThrow(() -> ApiException.notFound(
                        "The console has no command " + words + ".",
                        CommandFormSpec.exclusionReasons().getOrDefault(words, "See All commands.")));
        CommandRunner.requirePermission(request, spec);
        return spec;
    }

    private static CommandRun requireRun(ConsoleRequest request, CommandFormSpec spec, CommandRunner commandRunner) {
        return commandRunner
                .findRequestedRun(request)
                .filter(run -> run.spec().equals(spec))
                .orElseThrow(
                        () -> ApiException.notFound(
                                "This node has no such output of yours.",
                                "Output is kept for half an hour at most, by the node that ran the command. The audit log says what was changed."));
    }

    private static String returnPath(ConsoleRequest request) {
        return request.field("back").isEmpty() ? "" : PageLinks.safeLocalPath(request.field("back"));
    }

    private static HttpResponse<?> download(CommandRun run, boolean stderr) {
        if (!stderr && (run.isTruncated() || run.state() == CommandRun.State.RUNNING)) {
            throw ApiException.refused(
                    "The console does not have all of this output.",
                    "Ask for less, or run it in a shell: " + run.commandLine());
        }
        String text = stderr ? run.stderr() : run.stdout();
        String words = run.spec().commandName();
        String name =
                words.equals("export") && text.startsWith("#") ? "cluster.yaml" : words.replace(' ', '-') + ".txt";
        return HttpResponse.ok(text.getBytes(StandardCharsets.UTF_8))
                .contentType("application/octet-stream")
                .header("Content-Disposition", "attachment; filename=\"" + name + "\"");
    }
}
