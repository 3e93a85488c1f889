package io.holdfast.node.console.admin;

import io.holdfast.node.api.AlertApi;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.cli.forms.FilledCommandForm;
import io.holdfast.node.console.CommandRun;
import io.holdfast.node.console.CommandRunner;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.console.actions.CommandForm;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.AlertResource.Via;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The page that adds or changes one alert, and tests it.
 *
 * @param name the alert's name; empty for a new one
 * @param testResults each node's result of the test just sent; otherwise empty
 * @param error why the alert was not saved or tested
 */
public record AlertChannelPage(
        String name,
        Via via,
        CommandForm form,
        List<AlertApi.AlertTried> testResults,
        @Nullable ApiException error) {
    /** The page's address. With {@code via} it adds an alert, with {@code alert} it changes one. */
    public static final String PATH = "/alerts/channel";

    public String title() {
        if (!testResults.isEmpty()) {
            return AlertsPage.testSummary(testResults);
        }
        return name.isEmpty() ? "How do you want to be notified?" : "Alert " + name;
    }

    public String formAction() {
        return PageLinks.to(PATH, "alert", name);
    }

    public static String label(Via via) {
        return switch (via) {
            case MAIL -> "Mail";
            case SLACK -> "Slack";
            case TEAMS -> "Teams";
            case WEBHOOK -> "Webhook";
            case PROGRAM -> "Program";
        };
    }

    static HttpResponse<?> show(ConsoleRequest request) {
        String name = request.field("alert");
        return render(request, name, resolveChannel(request, name), Map.of(), List.of(), null);
    }

    static HttpResponse<?> save(ConsoleRequest request, CommandRunner commandRunner) {
        String name = request.field("alert");
        Via via = resolveChannel(request, name);
        Map<String, String> values = CommandForm.changedValues(requireSpec(request, name), request::field);
        FilledCommandForm filled = new FilledCommandForm(requireSpec(request, name), values);
        String saved = name.isEmpty() ? values.getOrDefault("0", "") : name;
        boolean changes = name.isEmpty() || values.size() > 1;
        try {
            if (changes) {
                CommandRun run = commandRunner.run(request, filled, "", true);
                if (run.state() == CommandRun.State.WAITING) {
                    return request.redirectWithToast("/approvals", "Not saved yet: it waits for a second person");
                }
                var _ = run.parseJson(Object.class);
            }
        } catch (ApiException e) {
            return render(request, name, via, filled.values(), List.of(), AlertChannelFields.toFormError(e, via));
        }
        if (request.field("test").isEmpty()) {
            return request.redirectWithToast("/alerts", changes ? "Saved" : "Nothing to change");
        }
        try {
            List<AlertApi.AlertTried> testResults = request.api().testAlert(new AlertApi.AlertTrial(saved));
            return render(request, saved, via, Map.of(), testResults, null);
        } catch (ApiException e) {
            return render(
                    request,
                    saved,
                    via,
                    Map.of(),
                    List.of(),
                    new ApiException(e.kind(), "The alert is saved, but was not tested. " + e.getMessage(), e.next()));
        }
    }

    private static HttpResponse<?> render(
            ConsoleRequest request,
            String name,
            Via via,
            Map<String, String> submitted,
            List<AlertApi.AlertTried> testResults,
            @Nullable ApiException error) {
        Map<String, String> values = !submitted.isEmpty()
                ? submitted
                : name.isEmpty() ? Map.of("via", AlertResource.word(via)) : Map.of("0", name);
        CommandForm form =
                AlertChannelFields.forChannel(CommandForm.of(request, requireSpec(request, name), values), via);
        return request.render("admin/channel", new AlertChannelPage(name, via, form, testResults, error));
    }

    private static CommandFormSpec requireSpec(ConsoleRequest request, String name) {
        CommandFormSpec spec =
                CommandFormSpec.find(name.isEmpty() ? "alert add" : "alert set").orElseThrow();
        CommandRunner.requirePermission(request, spec);
        return spec;
    }

    private static Via resolveChannel(ConsoleRequest request, String name) {
        var _ = requireSpec(request, name);
        if (name.isEmpty()) {
            return Arrays.stream(Via.values())
                    .filter(via -> AlertResource.word(via).equals(request.field("via")))
                    .findFirst()
                    .orElse(Via.MAIL);
        }
        return request.api().resources("alert").stream()
                .filter(alert -> alert.name().equals(name))
                .findFirst()
                .map(alert -> AlertResource.of(alert.toResource()).via())
                .orElseThrow(() -> ApiException.notFound("There is no alert " + name + ".", "See Alerts."));
    }
}
