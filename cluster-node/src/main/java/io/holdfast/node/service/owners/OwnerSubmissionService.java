package io.holdfast.node.service.owners;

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
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.Micros;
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
    static final int MAX_MESSAGES_PER_DAY = 20;

    private final ClusterStateStore stateStore;
    private final SealingKey sealingKey;
    private final InstantSource clock;
    private final SecureRandom random = new SecureRandom();

    OwnerSubmissionService(ClusterStateStore stateStore, SealingKey sealingKey, InstantSource clock) {
        this.stateStore = stateStore;
        this.sealingKey = sealingKey;
        this.clock = clock;
    }

    private static Caller caller() {
        return Caller.current().orElseThrow();
    }

    synchronized Message writeMessage(OwnerApi.Writing writing) {
        String text = OwnerApi.Writing.plain(writing.text());
        if (text.isEmpty() || text.length() > OwnerApi.Writing.MOST_CHARS) {
            throw ApiException.usage(
                    "A message has 1 to " + OwnerApi.Writing.MOST_CHARS + " characters",
                    "Correct it, and send it again");
        }
        Caller caller = caller();
        UUID client = stateStore.queries().client(writing.client()).id();
        List<Message> before = OwnerPortalData.messages(stateStore.state(), client);
        if (!before.isEmpty()
                && before.getLast().by().equals(caller.id())
                && before.getLast().text().equals(text)) {
            return before.getLast(); // a form that was sent twice
        }
        long now = Micros.now(clock);
        long yesterday = now - TimeUnit.DAYS.toMicros(1);
        if (caller.rights().isOwner()
                && before.stream()
                                .filter(m -> m.ofOwner() && m.at().micros() > yesterday)
                                .count()
                        >= MAX_MESSAGES_PER_DAY) {
            throw ApiException.refused(
                    "There are " + MAX_MESSAGES_PER_DAY + " messages of its owners within a day",
                    "Call the backup team");
        }
        Message message = new Message(
                caller.id(),
                caller.rights().isOwner(),
                Moment.of(
                        before.isEmpty()
                                ? now
                                : Math.max(now, before.getLast().at().micros() + 1)),
                text);
        stateStore.put(OwnerPortalData.toNote(client, message));
        OwnerPortalData.excessMessages(stateStore.state(), client).forEach(stateStore::delete);
        return message;
    }

    synchronized List<UUID> acknowledge(OwnerApi.Acknowledgement answer) {
        ClusterState state = stateStore.state();
        if (answer.ids().size() > OwnerApi.Acknowledgement.MOST
                || !answer.ids().stream().allMatch(id -> ClientOwnership.owns(state, caller(), id))) {
            throw ApiException.forbidden(
                    "Refused: owners answer for their own clients, %s at a time"
                            .formatted(OwnerApi.Acknowledgement.MOST),
                    "Ask them to use the portal");
        }
        for (UUID id : answer.ids()) {
            Resource note = OwnerPortalData.handoverResponse(
                    state, state.resource(id).orElseThrow().resource(), caller().id(), answer.declined());
            if (state.resource(note.id())
                    .filter(stored -> stored.resource().equals(note))
                    .isEmpty()) {
                stateStore.put(note);
            }
        }
        return answer.ids();
    }

    private static Resource account(ClusterState state) {
        return ClientOwnership.ownerAccount(state, caller().id())
                .orElseThrow(() -> ApiException.notFound(
                        "Only data owners have these settings",
                        "For your own messages, see: holdfast alert add --help"));
    }

    OwnerApi.Chosen currentSettings() {
        ClusterState state = stateStore.state();
        Resource account = account(state);
        OwnerPortalData.Preferences stored = OwnerPortalData.settings(state, account);
        String to = address(sealingKey, account.id(), stored);
        boolean allowed = channelFor(state, to).isPresent();
        String problem = allowed || to.isEmpty()
                ? OwnerPortalData.notifiedUpTo(state, account.id())
                        .map(OwnerPortalData.NotifiedUpTo::problem)
                        .orElse("")
                : "the backup team no longer allows that address";
        boolean guessedWrong = stored.savedMicros() == 0 && !allowed;
        return new OwnerApi.Chosen(
                guessedWrong ? Settings.DEFAULT : stored.settings(),
                allowedDestinations(state),
                problem.isEmpty() || guessedWrong || to.isEmpty() ? null : problem);
    }

    synchronized OwnerApi.Chosen changeSettings(Settings requested) {
        ClusterState state = stateStore.state();
        Resource account = account(state);
        if (requested.remindDays() < 0
                || requested.remindDays() > Settings.MOST_REMIND_DAYS
                || requested.keepYears() < 1
                || requested.keepYears() > Settings.MOST_YEARS) {
            throw ApiException.usage(
                    "Reminders come every 1 to %s days or never, and statistics stay for 1 to %s years"
                            .formatted(Settings.MOST_REMIND_DAYS, Settings.MOST_YEARS),
                    "Choose again");
        }
        OwnerPortalData.Preferences old = OwnerPortalData.settings(state, account);
        String before = address(sealingKey, account.id(), old);
        String to = requested.to().equals(old.settings().to())
                ? before
                : requested.to().strip();
        String place = to.isEmpty()
                ? ""
                : channelFor(state, to)
                        .flatMap(alert -> AlertResource.of(alert).allowing(to))
                        .orElseThrow(() -> destinationRefusal(state));
        boolean isUrl = place.endsWith("/");
        // Only a new address resets the time, which triggers a greeting. An unchanged address keeps
        // its unsent notifications.
        long saved = to.equals(before) && old.savedMicros() != 0 ? old.savedMicros() : Micros.now(clock);
        stateStore.put(OwnerPortalData.toNote(
                account.id(),
                new OwnerPortalData.Preferences(
                        requested.sentTo(isUrl ? place + Settings.HIDDEN : to),
                        isUrl ? sealingKey.seal("webhook " + account.id(), to, random) : "",
                        saved)));
        return currentSettings();
    }

    /** Returns the full notification address, unsealed if needed, or an empty string if there is none. */
    static String address(SealingKey sealingKey, UUID account, OwnerPortalData.Preferences stored) {
        return stored.sealed().isEmpty()
                ? stored.settings().to()
                : sealingKey
                        .open("webhook " + account, stored.sealed())
                        .orElse(stored.settings().to());
    }

    /** Returns the alert channel that allows sending to this address. */
    static Optional<Resource> channelFor(ClusterState state, String to) {
        return ownerChannels(state)
                .filter(alert -> AlertResource.of(alert).allowing(to).isPresent())
                .findFirst();
    }

    /** Returns the alert channels that data owners may use. */
    static Stream<Resource> ownerChannels(ClusterState state) {
        return StateResources.all(state, Resource.Type.ALERT)
                .filter(alert -> alert.info().containsKey("ownersAt"));
    }

    private static List<String> allowedDestinations(ClusterState state) {
        return ownerChannels(state)
                .flatMap(alert -> AlertResource.of(alert).ownersAt().stream())
                .distinct()
                .toList();
    }

    private static ApiException destinationRefusal(ClusterState state) {
        List<String> allowed = allowedDestinations(state);
        return ApiException.usage(
                "Messages cannot go to that address",
                allowed.isEmpty()
                        ? "The backup team has not set up messages to owners; leave it empty"
                        : "Name one at: " + String.join(", ", allowed));
    }
}
