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
        List<AlertApi.AlertTried> tried,
        @Nullable ApiException error) {
    /** The page's address. With {@code via} it adds an alert, with {@code alert} it changes one. */
    public static final String PATH = "/alerts/channel";

    public String title() {
        if (!tried.isEmpty()) {
            return AlertsPage.verdict(tried);
        }
        return name.isEmpty() ? "How do you want to be notified?" : "Alert " + name;
    }

    public String address() {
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

    static HttpResponse<?> show(ConsoleRequest visit) {
        String name = visit.field("alert");
        return page(visit, name, via(visit, name), Map.of(), List.of(), null);
    }

    static HttpResponse<?> save(ConsoleRequest visit, CommandRunner commands) {
        String name = visit.field("alert");
        Via via = via(visit, name);
        Map<String, String> values = CommandForm.changed(offer(visit, name), visit::field);
        FilledCommandForm filled = new FilledCommandForm(offer(visit, name), values);
        String saved = name.isEmpty() ? values.getOrDefault("0", "") : name;
        boolean changes = name.isEmpty() || values.size() > 1;
        try {
            if (changes) {
                CommandRun run = commands.run(visit, filled, "", true);
                if (run.state() == CommandRun.State.WAITING) {
                    return visit.done("/approvals", "Not saved yet: it waits for a second person");
                }
                var _ = run.json(Object.class);
            }
        } catch (ApiException e) {
            return page(
                    visit, name, via, filled.values(), List.of(), AlertChannelFields.plain(e, via));
        }
        if (visit.field("test").isEmpty()) {
            return visit.done("/alerts", changes ? "Saved" : "Nothing to change");
        }
        try {
            List<AlertApi.AlertTried> tried = visit.api().testAlert(new AlertApi.AlertTrial(saved));
            return page(visit, saved, via, Map.of(), tried, null);
        } catch (ApiException e) {
            return page(
                    visit,
                    saved,
                    via,
                    Map.of(),
                    List.of(),
                    new ApiException(
                            e.kind(),
                            "The alert is saved, but was not tested. " + e.getMessage(),
                            e.next()));
        }
    }

    private static HttpResponse<?> page(
            ConsoleRequest visit,
            String name,
            Via via,
            Map<String, String> typed,
            List<AlertApi.AlertTried> tried,
            @Nullable ApiException error) {
        Map<String, String> values =
                !typed.isEmpty()
                        ? typed
                        : name.isEmpty()
                                ? Map.of("via", AlertResource.word(via))
                                : Map.of("0", name);
        CommandForm form =
                AlertChannelFields.narrow(CommandForm.of(visit, offer(visit, name), values), via);
        return visit.page("admin/channel", new AlertChannelPage(name, via, form, tried, error));
    }

    private static CommandFormSpec offer(ConsoleRequest visit, String name) {
        CommandFormSpec offer =
                CommandFormSpec.find(name.isEmpty() ? "alert add" : "alert set").orElseThrow();
        CommandRunner.require(visit, offer);
        return offer;
    }

    private static Via via(ConsoleRequest visit, String name) {
        var _ = offer(visit, name);
        if (name.isEmpty()) {
            return Arrays.stream(Via.values())
                    .filter(via -> AlertResource.word(via).equals(visit.field("via")))
                    .findFirst()
                    .orElse(Via.MAIL);
        }
        return visit.api().resources("alert").stream()
                .filter(alert -> alert.name().equals(name))
                .findFirst()
                .map(alert -> AlertResource.of(alert.toResource()).via())
                .orElseThrow(() ->
                        new ApiException(
                                ApiException.Kind.NOT_FOUND,
                                "There is no alert " + name + ".",
                                "See Alerts."));
    }
}
