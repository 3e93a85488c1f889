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
    public static final List<Integer> REMINDERS = List.of(1, 7, 14, 30, 90, 0);

    /** The statistics retention periods to choose from, in years. */
    public static final List<Integer> YEARS = List.of(1, 2, 5, 10);

    /** A system with its messages and verdicts, oldest first. */
    public record Conversation(OwnerApi.Owned system, List<OwnerApi.Message> lines) {
        public String title() {
            if (lines.isEmpty()) {
                return "Ask the backup team about " + system.name();
            }
            if (!lines.getLast().ofOwner()) {
                return "The backup team has answered";
            }
            boolean solved =
                    system.certification() == OwnerApi.Certification.CERTIFIED
                            && !lines.getLast().equals(system.message());
            return solved
                    ? "Nothing is open about " + system.name()
                    : "The backup team knows about " + system.name();
        }
    }

    /**
     * The model of the settings form.
     *
     * @param settings the stored settings, or the submitted ones if they were refused
     * @param error why they were refused; otherwise empty
     */
    public record Form(OwnerApi.Settings settings, OwnerApi.Chosen kept, String error) {}

    @Get("/systems/{id}/messages")
    HttpResponse<?> talk(PortalRequest stay, UUID id) {
        OwnerApi.Owned system = stay.system(id);
        return stay.page(
                "talk",
                new Conversation(
                        system,
                        Stream.concat(
                                        stay.api().verdicts(id.toString()).stream()
                                                .flatMap(verdict -> verdict.asMessage().stream()),
                                        stay.api().messages(id.toString()).stream())
                                .sorted(Comparator.comparingLong(message -> message.at().micros()))
                                .toList()));
    }

    @Post("/systems/{id}/messages")
    HttpResponse<?> write(PortalRequest stay, UUID id) {
        return stay.saved(
                "/systems/" + id + "/messages",
                "Your message is saved",
                stay.api().writeMessage(new OwnerApi.Writing(id.toString(), stay.field("text"))));
    }

    @Get("/settings")
    HttpResponse<?> settings(PortalRequest stay) {
        OwnerApi.Chosen kept = stay.api().settings();
        return stay.page("settings", new Form(kept.settings(), kept, ""));
    }

    @Post("/settings")
    HttpResponse<?> change(PortalRequest stay) {
        var wish =
                new OwnerApi.Settings(
                        choice(OwnerApi.Tell.class, stay.field("tell")),
                        stay.field("to").strip(),
                        stay.number("remind", -1),
                        choice(Dates.class, stay.field("dates")),
                        stay.number("keep", -1));
        try {
            return stay.saved(
                    "/settings", "Your settings are saved", stay.api().changeSettings(wish));
        } catch (ApiException e) {
            if (e.kind() != ApiException.Kind.USAGE) {
                throw e;
            }
            return stay.page(
                            "settings",
                            new Form(
                                    wish,
                                    stay.api().settings(),
                                    e.getMessage() + ". " + e.next() + "."))
                    .status(HttpStatus.BAD_REQUEST);
        }
    }

    private static <E extends Enum<E>> E choice(Class<E> type, String name) {
        return Enums.getIfPresent(type, name)
                .toJavaUtil()
                .orElseThrow(() ->
                        new ApiException(
                                ApiException.Kind.USAGE,
                                "The form is invalid.",
                                "Reload the page."));
    }
}
