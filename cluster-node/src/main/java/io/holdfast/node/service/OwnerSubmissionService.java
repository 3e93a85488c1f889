package io.holdfast.node.service;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.OwnerApi.Message;
import io.holdfast.node.api.OwnerApi.Settings;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.OwnerPortalData;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.Resource;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Validates the caller's messages, answers and settings, and stores them as {@link OwnerPortalData}. Writes at the leader. Thread-safe. */
final class OwnerSubmissionService {
    /** Shared by all owners of one client. */
    static final int MESSAGES_A_DAY = 20;

    private final ClusterStateStore log;
    private final SealingKey seal;
    private final InstantSource clock;
    private final SecureRandom random = new SecureRandom();

    OwnerSubmissionService(ClusterStateStore log, SealingKey seal, InstantSource clock) {
        this.log = log;
        this.seal = seal;
        this.clock = clock;
    }

    private static Caller caller() {
        return Caller.current().orElseThrow();
    }

    private void keep(Resource note) {
        log.submit(new StateCommand.PutResource(note, StateCommand.ANY_VERSION));
    }

    synchronized Message write(OwnerApi.Writing writing) {
        String text = OwnerApi.Writing.plain(writing.text());
        if (text.isEmpty() || text.length() > OwnerApi.Writing.MOST_CHARS) {
            throw wrong(
                    "A message has 1 to " + OwnerApi.Writing.MOST_CHARS + " characters",
                    "Correct it, and send it again");
        }
        Caller caller = caller();
        UUID client = StateQueries.in(log.state()).client(writing.client()).id();
        List<Message> before = OwnerPortalData.messages(log.state(), client);
        if (!before.isEmpty()
                && before.getLast().by().equals(caller.id())
                && before.getLast().text().equals(text)) {
            return before.getLast(); // a form that was sent twice
        }
        long now = clock.millis() * 1000;
        long yesterday = now - TimeUnit.DAYS.toMicros(1);
        if (caller.rights().isOwner()
                && before.stream().filter(m -> m.ofOwner() && m.at().micros() > yesterday).count()
                        >= MESSAGES_A_DAY) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "There are " + MESSAGES_A_DAY + " messages of its owners within a day",
                    "Call the backup team");
        }
        Message message =
                new Message(
                        caller.id(),
                        caller.rights().isOwner(),
                        Moment.of(
                                before.isEmpty()
                                        ? now
                                        : Math.max(now, before.getLast().at().micros() + 1)),
                        text);
        keep(OwnerPortalData.of(client, message));
        OwnerPortalData.surplus(log.state(), client)
                .forEach(old ->
                        log.submit(new StateCommand.DeleteResource(old, StateCommand.ANY_VERSION)));
        return message;
    }

    synchronized List<UUID> acknowledge(OwnerApi.Acknowledgement answer) {
        ClusterState state = log.state();
        if (answer.ids().size() > OwnerApi.Acknowledgement.MOST
                || !answer.ids().stream()
                        .allMatch(id -> ClientOwnership.owns(state, caller(), id))) {
            throw ApiException.forbidden(
                    "Refused: owners answer for their own clients, "
                            + OwnerApi.Acknowledgement.MOST
                            + " at a time",
                    "Ask them to use the portal");
        }
        for (UUID id : answer.ids()) {
            Resource note =
                    OwnerPortalData.answer(
                            state,
                            state.resource(id).orElseThrow().resource(),
                            caller().id(),
                            answer.declined());
            if (state.resource(note.id()).filter(kept -> kept.resource().equals(note)).isEmpty()) {
                keep(note);
            }
        }
        return answer.ids();
    }

    private static Resource account(ClusterState state) {
        return ClientOwnership.account(state, caller().id())
                .orElseThrow(() ->
                        new ApiException(
                                ApiException.Kind.NOT_FOUND,
                                "Only data owners have these settings",
                                "For your own messages, see: holdfast alert add --help"));
    }

    OwnerApi.Chosen chosen() {
        ClusterState state = log.state();
        Resource account = account(state);
        OwnerPortalData.Preferences kept = OwnerPortalData.settings(state, account);
        String to = address(seal, account.id(), kept);
        boolean allowed = way(state, to).isPresent();
        String problem =
                allowed || to.isEmpty()
                        ? OwnerPortalData.told(state, account.id())
                                .map(OwnerPortalData.NotifiedUpTo::problem)
                                .orElse("")
                        : "the backup team no longer allows that address";
        boolean guessedWrong = kept.savedMicros() == 0 && !allowed;
        return new OwnerApi.Chosen(
                guessedWrong ? Settings.DEFAULT : kept.settings(),
                places(state),
                problem.isEmpty() || guessedWrong || to.isEmpty() ? null : problem);
    }

    synchronized OwnerApi.Chosen choose(Settings wish) {
        ClusterState state = log.state();
        Resource account = account(state);
        if (wish.remindDays() < 0
                || wish.remindDays() > Settings.MOST_REMIND_DAYS
                || wish.keepYears() < 1
                || wish.keepYears() > Settings.MOST_YEARS) {
            throw wrong(
                    "Reminders come every 1 to "
                            + Settings.MOST_REMIND_DAYS
                            + " days or never, and statistics stay for 1 to "
                            + Settings.MOST_YEARS
                            + " years",
                    "Choose again");
        }
        OwnerPortalData.Preferences old = OwnerPortalData.settings(state, account);
        String before = address(seal, account.id(), old);
        String to = wish.to().equals(old.settings().to()) ? before : wish.to().strip();
        String place =
                to.isEmpty()
                        ? ""
                        : way(state, to)
                                .flatMap(alert -> AlertResource.of(alert).allowing(to))
                                .orElseThrow(() ->
                                        wrong(
                                                "Messages cannot go to that address",
                                                places(state).isEmpty()
                                                        ? "The backup team has not set up messages to owners; leave it empty"
                                                        : "Name one at: "
                                                                + String.join(
                                                                        ", ", places(state))));
        boolean isUrl = place.endsWith("/");
        // Only a new address resets the time, which triggers a greeting. An unchanged address keeps
        // its unsent notifications.
        long saved =
                to.equals(before) && old.savedMicros() != 0
                        ? old.savedMicros()
                        : clock.millis() * 1000;
        keep(
                OwnerPortalData.of(
                        account.id(),
                        new OwnerPortalData.Preferences(
                                wish.sentTo(isUrl ? place + Settings.HIDDEN : to),
                                isUrl ? seal.close("webhook " + account.id(), to, random) : "",
                                saved)));
        return chosen();
    }

    /** Returns the full notification address, unsealed if needed, or an empty string if there is none. */
    static String address(SealingKey seal, UUID account, OwnerPortalData.Preferences kept) {
        return kept.sealed().isEmpty()
                ? kept.settings().to()
                : seal.open("webhook " + account, kept.sealed()).orElse(kept.settings().to());
    }

    /** Returns the alert channel that allows sending to this address. */
    static Optional<Resource> way(ClusterState state, String to) {
        return ways(state)
                .filter(alert -> AlertResource.of(alert).allowing(to).isPresent())
                .findFirst();
    }

    /** Returns the alert channels that data owners may use. */
    static Stream<Resource> ways(ClusterState state) {
        return state.resources(Resource.Type.ALERT).stream()
                .map(VersionedResource::resource)
                .filter(alert -> alert.info().containsKey("ownersAt"));
    }

    private static List<String> places(ClusterState state) {
        return ways(state)
                .flatMap(alert -> AlertResource.of(alert).ownersAt().stream())
                .distinct()
                .toList();
    }

    private static ApiException wrong(String what, String next) {
        return new ApiException(ApiException.Kind.USAGE, what, next);
    }
}
