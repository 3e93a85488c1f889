package io.holdfast.node.service.owners;

import com.google.common.hash.Hashing;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.OwnerRestoreParams;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.OwnerPortalData;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.Micros;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The pending notifications of a data owner. Pure. They name systems but never files, since messages leave the cluster. */
final class OwnerNotifications {
    /** Delays a reminder until every job that ended before it has reached the cluster state. */
    private static final long REMINDER_DELAY_MICROS = TimeUnit.MINUTES.toMicros(1);

    private final StateQueries queries;
    private final Set<UUID> ownedClients;
    private final String user;
    private final OwnerPortalData.Preferences preferences;
    private final Instant now;

    /**
     * One notification.
     *
     * @param micros when the event happened
     * @param page the portal page to link to
     */
    record Item(long micros, String kind, String text, String page) {}

    OwnerNotifications(StateQueries all, String user, OwnerPortalData.Preferences preferences, Instant now) {
        List<UUID> clients = ClientOwnership.clientsOf(all.state(), user);
        this.queries = all.restrictedTo(clients);
        this.ownedClients = Set.copyOf(clients);
        this.user = user;
        this.preferences = preferences;
        this.now = now;
    }

    /** Returns the notifications later than the given time, oldest first. */
    List<Item> after(long micros) {
        Stream<Item> greeting = Stream.of(new Item(
                preferences.savedMicros(),
                "greeting",
                "From now on, messages about your systems come here.",
                "/settings"));
        return Stream.of(
                        greeting,
                        reminders(micros),
                        preferences.settings().tell() == OwnerApi.Tell.NEVER ? Stream.<Item>empty() : events(micros))
                .flatMap(some -> some)
                .filter(item -> item.micros() > micros)
                .sorted(Comparator.comparingLong(Item::micros))
                .toList();
    }

    private Stream<Item> events(long afterMicros) {
        ClusterState state = queries.state();
        List<Item> items = new ArrayList<>();
        for (StateQueries.Client client : queries.clients()) {
            state.jobsOf(client.id()).stream()
                    .filter(job -> job.endedMicros() > afterMicros)
                    .forEach(job -> forJob(job).ifPresent(items::add));
            String page = "/systems/" + client.id() + "/messages";
            for (OwnerApi.Message message : OwnerPortalData.messages(state, client.id())) {
                if (!message.ofOwner()) {
                    String text = "%s of the backup team has written about %s.".formatted(message.by(), client.name());
                    items.add(new Item(message.at().micros(), "answer", text, page));
                }
            }
        }
        return items.stream();
    }

    private Optional<Item> forJob(JobRecord job) {
        boolean failed = job.state() == JobState.FAILED;
        Optional<StateQueries.Client> source = Optional.of(ClientOwnership.sourceClientOf(job))
                .filter(ownedClients::contains)
                .flatMap(queries::client);
        if (source.isEmpty() || !(failed || job.state().isComplete()) || JobPlanner.isDryRun(job.job())) {
            return Optional.empty();
        }
        boolean test = OwnerRestoreParams.isRestoreTest(job);
        String kind = failed
                ? "failed"
                : test && queries.state().resource(job.id()).isEmpty() // no verdict yet
                        ? "tested"
                        : job.state() == JobState.COMPLETE ? "done" : "warned";
        String how = switch (kind) {
            case "failed" -> "has failed";
            case "tested" -> "waits for your verdict";
            case "warned" -> "has warnings";
            default -> "is done";
        };
        String time = preferences.settings().dates().time(Moment.of(job.openedMicros()), ZoneOffset.UTC);
        String what = test ? "restore test" : job.kind();
        String text = "The %s of %s of %s UTC %s.".formatted(what, source.get().name(), time, how);
        return Optional.of(new Item(job.endedMicros(), kind, text, "/jobs/" + job.id()))
                .filter(_ -> !kind.equals("done") || preferences.settings().tell() == OwnerApi.Tell.ALWAYS);
    }

    /**
     * Returns the due reminders. Their time in each period is a hash of the user's name, so they are spread out and every
     * leader agrees.
     */
    private Stream<Item> reminders(long afterMicros) {
        long period = TimeUnit.DAYS.toMicros(preferences.settings().remindDays());
        if (period == 0) {
            return Stream.empty();
        }
        long settled = Micros.of(now) - REMINDER_DELAY_MICROS;
        long due = settled
                - Math.floorMod(
                        settled
                                - Math.floorMod(
                                        Hashing.sha256()
                                                .hashUnencodedChars(user)
                                                .asLong(),
                                        period),
                        period);
        if (due <= afterMicros) {
            return Stream.empty();
        }
        ClusterState state = queries.state();
        List<Item> items = new ArrayList<>();
        for (StateQueries.Client client : queries.clients()) {
            String name = client.name();
            if (OwnerPortalData.pendingHandover(
                            state, state.resource(client.id()).orElseThrow().resource())
                    .filter(h -> h.declinedBy() == null)
                    .isPresent()) {
                items.add(new Item(
                        due, "hand-over", name + " was handed over to you. Please say whether it is yours.", "/"));
            }
            if (!client.view().retired()
                    && state.lastGoodBackupMicros(client.id()).isPresent()
                    && RestoreTestVerdicts.isTestDue(state, client, now)) {
                items.add(new Item(
                        due,
                        "test-due",
                        name + " is not certified, or its certification expires soon. Please test a restore.",
                        "/systems/" + client.id() + "/test"));
            }
        }
        return items.stream();
    }
}
