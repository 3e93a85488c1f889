package io.holdfast.node.state;

import com.google.common.collect.Maps;
import io.holdfast.node.api.Dates;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.OwnerApi.Message;
import io.holdfast.node.api.OwnerApi.Settings;
import io.holdfast.node.init.UserAccount;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.Resource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The portal's data in the cluster state, other than owners and verdicts. Each is a resource of type {@code owner-note}, whose name says
 * what it is and of which account or client. Pure.
 *
 * <table>
 * <caption>The notes</caption>
 * <tr><td>{@code settings ACCOUNT}</td><td>a person's preferences; a URL is encrypted for the nodes</td></tr>
 * <tr><td>{@code told ACCOUNT}</td><td>how far that person was notified, and any delivery error</td></tr>
 * <tr><td>{@code accepted CLIENT}</td><td>the last answer to a hand-over</td></tr>
 * <tr><td>{@code message CLIENT TIME}</td><td>one message of the client's thread</td></tr>
 * </table>
 */
public final class OwnerPortalData {
    /** Older messages remain only in the audit log. */
    public static final int MAX_MESSAGES_PER_CLIENT = 30;

    static final int MAX_MESSAGES = 10_000;

    private static final String MESSAGE_PREFIX = "message ";

    private OwnerPortalData() {}

    /**
     * A person's settings.
     *
     * @param settings contains only the beginning of a webhook URL
     * @param sealed the complete URL, encrypted; empty without one
     * @param savedMicros 0 if the person has never saved settings
     */
    public record Preferences(Settings settings, String sealed, long savedMicros) {}

    /** How far a person has been notified. {@code problem} is empty, or the reason why the next delivery failed. */
    public record NotifiedUpTo(long untilMicros, String problem) {}

    private static Resource note(String name, Map<String, String> info) {
        return StateResources.plain(StateQueries.idOf("owner note " + name), name, Resource.Type.OWNER_NOTE, info);
    }

    private static Optional<JsonView> read(ClusterState state, String name) {
        return state.resource(Resource.Type.OWNER_NOTE, name).map(note -> fields(note.resource()));
    }

    private static JsonView fields(Resource note) {
        return Json.strings(note.info()).view();
    }

    /**
     * Returns an account's preferences. By default, mail goes to the provider's or the account's name if that is a mail
     * address.
     */
    public static Preferences settings(ClusterState state, Resource account) {
        JsonView note = read(state, "settings " + account.id()).orElse(null);
        if (note == null) {
            String detail = account.info().getOrDefault(UserAccount.AUTH_DETAIL_FIELD, "");
            Optional<String> mail = Stream.of(detail, account.name())
                    .filter(to -> to.contains("@"))
                    .findFirst();
            return new Preferences(Settings.DEFAULT.sentTo(mail.orElse("")), "", 0);
        }
        return new Preferences(
                new Settings(
                        OwnerApi.Tell.valueOf(note.string("tell")),
                        note.string("to"),
                        Integer.parseInt(note.string("remindDays")),
                        Dates.valueOf(note.string("dates")),
                        Integer.parseInt(note.string("keepYears"))),
                note.string("sealed"),
                Long.parseLong(note.string("saved")));
    }

    public static Resource toNote(UUID account, Preferences preferences) {
        Settings settings = preferences.settings();
        return note(
                "settings " + account,
                Map.of(
                        "tell",
                        settings.tell().name(),
                        "to",
                        settings.to(),
                        "remindDays",
                        Integer.toString(settings.remindDays()),
                        "dates",
                        settings.dates().name(),
                        "keepYears",
                        Integer.toString(settings.keepYears()),
                        "sealed",
                        preferences.sealed(),
                        "saved",
                        Long.toString(preferences.savedMicros())));
    }

    /** Returns how far an account has been notified; empty before its first notification. */
    public static Optional<NotifiedUpTo> notifiedUpTo(ClusterState state, UUID account) {
        return read(state, "told " + account)
                .map(note -> new NotifiedUpTo(Long.parseLong(note.string("until")), note.string("problem")));
    }

    public static Resource toNote(UUID account, NotifiedUpTo notified) {
        return note(
                "told " + account,
                Map.of("until", Long.toString(notified.untilMicros()), "problem", notified.problem()));
    }

    /** Returns a client's pending hand-over; empty if it has no owner, or one of the owner's current people has accepted it. */
    public static Optional<OwnerApi.Handover> pendingHandover(ClusterState state, Resource client) {
        Optional<OwnerResource> owner = ClientOwnership.ownerOf(state, client);
        Optional<JsonView> last = read(state, "accepted " + client.id());
        if (owner.isEmpty() || last.isEmpty()) {
            return owner.map(_ -> new OwnerApi.Handover(null, null));
        }
        JsonView note = last.get();
        boolean same = note.string("owner").equals(owner.get().name());
        boolean counts = same && owner.get().people().contains(note.string("by"));
        boolean declined = Boolean.parseBoolean(note.string("declined"));
        if (counts && !declined) {
            return Optional.empty();
        }
        String from = declined ? note.string("from") : note.string(same ? "by" : "owner");
        return Optional.of(new OwnerApi.Handover(
                from.isEmpty() || from.equals(owner.get().name()) ? null : from, counts ? note.string("by") : null));
    }

    /** Builds the note that records a person's response to a client's hand-over. */
    public static Resource handoverResponse(ClusterState state, Resource client, String person, boolean declined) {
        return note(
                "accepted " + client.id(),
                Map.of(
                        "owner",
                        client.info().getOrDefault("owner", ""),
                        "by",
                        person,
                        "declined",
                        Boolean.toString(declined),
                        "from",
                        pendingHandover(state, client)
                                .map(OwnerApi.Handover::from)
                                .orElse("")));
    }

    /** Returns the clients whose last hand-over was declined, possibly by a previous owner. */
    public static Stream<UUID> declinedClients(ClusterState state) {
        return state.resources(Resource.Type.OWNER_NOTE, "accepted ").stream()
                .map(VersionedResource::resource)
                .filter(note -> Boolean.parseBoolean(note.info().get("declined")))
                .map(OwnerPortalData::subjectId);
    }

    /** Returns the messages about a client, oldest first. */
    public static List<Message> messages(ClusterState state, UUID client) {
        return state.resources(Resource.Type.OWNER_NOTE, MESSAGE_PREFIX + client).stream()
                .map(note -> message(note.resource()))
                .toList();
    }

    /** The newest message of each client that has one. */
    public static Map<UUID, Message> newestMessages(ClusterState state) {
        Map<UUID, Resource> newest = new HashMap<>();
        state.resources(Resource.Type.OWNER_NOTE, MESSAGE_PREFIX)
                .forEach(note -> newest.put(subjectId(note.resource()), note.resource()));
        return Map.copyOf(Maps.transformValues(newest, OwnerPortalData::message));
    }

    private static Message message(Resource resource) {
        JsonView note = fields(resource);
        return new Message(
                note.string("by"),
                Boolean.parseBoolean(note.string("ofOwner")),
                Moment.of(sentMicros(resource)),
                note.string("text"));
    }

    private static long sentMicros(Resource message) {
        return Long.parseLong(message.name().split(" ", 3)[2]);
    }

    public static Resource toNote(UUID client, Message message) {
        return note(
                String.format(
                        Locale.ROOT,
                        "%s%s %018d",
                        MESSAGE_PREFIX,
                        client,
                        message.at().micros()),
                Map.of("by", message.by(), "ofOwner", Boolean.toString(message.ofOwner()), "text", message.text()));
    }

    private static UUID subjectId(Resource note) {
        return UUID.fromString(note.name().split(" ", 3)[1]);
    }

    /** Returns the ids of the oldest messages beyond the limits, after one was added for this client. */
    public static List<UUID> excessMessages(ClusterState state, UUID client) {
        List<VersionedResource> own = state.resources(Resource.Type.OWNER_NOTE, MESSAGE_PREFIX + client);
        boolean tooMany = own.size() > MAX_MESSAGES_PER_CLIENT;
        List<VersionedResource> among = tooMany ? own : state.resources(Resource.Type.OWNER_NOTE, MESSAGE_PREFIX);
        return among.stream()
                .map(VersionedResource::resource)
                .sorted(Comparator.comparingLong(OwnerPortalData::sentMicros))
                .limit(Math.max(0, among.size() - (tooMany ? MAX_MESSAGES_PER_CLIENT : MAX_MESSAGES)))
                .map(Resource::id)
                .toList();
    }

    /** The ids of the notes and client records whose account or client is gone. */
    public static List<UUID> orphanedNotes(ClusterState state) {
        return Stream.concat(
                        StateResources.all(state, Resource.Type.OWNER_NOTE)
                                .filter(note -> state.resource(subjectId(note)).isEmpty()),
                        Stream.of(Resource.Type.values())
                                .filter(Resource.Type::isClientRecord)
                                .flatMap(type -> StateResources.all(state, type))
                                .filter(kept ->
                                        state.resource(kept.recordedClient()).isEmpty()))
                .map(Resource::id)
                .toList();
    }
}
