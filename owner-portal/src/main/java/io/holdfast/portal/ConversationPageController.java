package io.holdfast.portal;

import com.google.common.base.Enums;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Dates;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.web.page.PageController;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/** Serves the message thread between an owner and the backup team, and the user's settings. */
@PageController
public class ConversationPageController {
    /** The reminder intervals to choose from, in days. */
    public static final List<Integer> REMINDER_DAYS = List.of(1, 7, 14, 30, 90, 0);

    /** The statistics retention periods to choose from, in years. */
    public static final List<Integer> RETENTION_YEARS = List.of(1, 2, 5, 10);

    /** A system with its messages and verdicts, oldest first. */
    public record Conversation(OwnerApi.Owned system, List<OwnerApi.Message> messages) {
        public String title() {
            if (messages.isEmpty()) {
                return "Ask the backup team about " + system.name();
            }
            if (!messages.getLast().ofOwner()) {
                return "The backup team has answered";
            }
            boolean solved = system.certification() == OwnerApi.Certification.CERTIFIED
                    && !messages.getLast().equals(system.message());
            return solved ? "Nothing is open about " + system.name() : "The backup team knows about " + system.name();
        }
    }

    /**
     * The model of the settings form.
     *
     * @param settings the stored settings, or the submitted ones if they were refused
     * @param error why they were refused; otherwise empty
     */
    public record Form(OwnerApi.Settings settings, OwnerApi.Chosen stored, String error) {}

    @Get("/systems/{id}/messages")
    HttpResponse<?> showMessages(PortalRequest request, UUID id) {
        OwnerApi.Owned system = request.system(id);
        return request.render(
                "talk",
                new Conversation(
                        system,
                        Stream.concat(
                                        request.api().verdicts(id.toString()).stream()
                                                .flatMap(verdict -> verdict.asMessage().stream()),
                                        request.api().messages(id.toString()).stream())
                                .sorted(Comparator.comparingLong(
                                        message -> message.at().micros()))
                                .toList()));
    }

    @Post("/systems/{id}/messages")
    HttpResponse<?> postMessage(PortalRequest request, UUID id) {
        return request.redirectAfterSave(
                "/systems/" + id + "/messages",
                "Your message is saved",
                request.api().writeMessage(new OwnerApi.Writing(id.toString(), request.field("text"))));
    }

    @Get("/settings")
    HttpResponse<?> showSettings(PortalRequest request) {
        OwnerApi.Chosen stored = request.api().settings();
        return request.render("settings", new Form(stored.settings(), stored, ""));
    }

    @Post("/settings")
    HttpResponse<?> saveSettings(PortalRequest request) {
        var submitted = new OwnerApi.Settings(
                parseEnum(OwnerApi.Tell.class, request.field("tell")),
                request.field("to").strip(),
                request.numberField("remind", -1),
                parseEnum(Dates.class, request.field("dates")),
                request.numberField("keep", -1));
        try {
            return request.redirectAfterSave(
                    "/settings", "Your settings are saved", request.api().changeSettings(submitted));
        } catch (ApiException e) {
            if (e.kind() != ApiException.Kind.USAGE) {
                throw e;
            }
            return request.render(
                            "settings",
                            new Form(submitted, request.api().settings(), e.getMessage() + ". " + e.next() + "."))
                    .status(HttpStatus.BAD_REQUEST);
        }
    }

    private static <E extends Enum<E>> E parseEnum(Class<E> type, String name) {
        return Enums.getIfPresent(type, name)
                .toJavaUtil()
                .orElseThrow(() -> ApiException.usage("The form is invalid.", "Reload the page."));
    }
}
