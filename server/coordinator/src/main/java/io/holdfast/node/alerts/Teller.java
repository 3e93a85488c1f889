package io.holdfast.node.alerts;

import io.holdfast.common.OneLine;
import io.holdfast.node.api.ApiException;
import io.holdfast.replication.site.MachineReport;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Command;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Resource;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the alerts of one node, each in a thread of its own, so that one that hangs holds up no other. Without an alert
 * it looks at nothing. Rounds are for one thread; the rest is thread-safe.
 */
public final class Teller {
    private static final Logger LOG = LoggerFactory.getLogger(Teller.class);

    private final String self;
    private final Path books;
    private final Post post;
    private final Consumer<Command> record;
    private final Executor threads;
    private final InstantSource clock;
    private final Map<UUID, Outbox> outboxes = new ConcurrentHashMap<>();
    private final Set<UUID> busy = ConcurrentHashMap.newKeySet();
    private Sight.@Nullable Leader leader;
    private Duration leaderSince = Duration.ZERO;

    /**
     * Of a node.
     *
     * @param data its data folder
     * @param key of its certificate
     * @param record writes into the record, or throws
     */
    public Teller(
            String self,
            Path data,
            PrivateKey key,
            Consumer<Command> record,
            Executor threads,
            InstantSource clock) {
        this(
                self,
                data.resolve("alerts"),
                new Channels(self, data, key, Channels.LIMIT),
                record,
                threads,
                clock);
    }

    Teller(
            String self,
            Path books,
            Post post,
            Consumer<Command> record,
            Executor threads,
            InstantSource clock) {
        this.self = self;
        this.books = books;
        this.post = post;
        this.record = record;
        this.threads = threads;
        this.clock = clock;
    }

    /**
     * Begins to send what is due.
     *
     * @param now since this node began, by a monotonic clock
     */
    public void round(ClusterState state, Supplier<Sight> look, Duration now) {
        for (UUID id : List.copyOf(outboxes.keySet())) {
            if (state.resource(id).isEmpty()) {
                Objects.requireNonNull(outboxes.remove(id)).drop();
            }
        }
        List<VersionedResource> alerts = state.resources(Resource.Type.ALERT);
        if (alerts.isEmpty()) {
            leader = null;
            return;
        }
        Sight sight = look.get();
        if (sight.leader() != leader) {
            leader = sight.leader();
            leaderSince = now;
        }
        Situation situation = new Situation(self, sight, now.minus(leaderSince), clock.instant());
        for (VersionedResource alert : alerts) {
            if (busy.add(alert.resource().id())) {
                threads.execute(() -> serve(alert.resource(), situation, now));
            }
        }
    }

    private void serve(Resource alert, Situation situation, Duration now) {
        try {
            outbox(alert).round(alert, situation, now);
        } catch (ApiException e) {
            LOG.info(
                    "What alert {} has told is noted later: {}",
                    OneLine.of(alert.name()),
                    e.getMessage());
        } finally {
            busy.remove(alert.id());
        }
    }

    private Outbox outbox(Resource alert) {
        return outboxes.computeIfAbsent(
                alert.id(),
                id -> new Outbox(id, post, new OwnBook(books.resolve(id + ".json")), record));
    }

    /** The alerts that this node cannot send, by name. */
    public List<MachineReport.Mute> mute() {
        return outboxes.values().stream()
                .flatMap(o -> o.mute().stream())
                .sorted(Comparator.comparing(MachineReport.Mute::alert))
                .toList();
    }

    /** Sends a test now, and waits. @return why not all of its readers are known to have it */
    public Optional<String> test(String cluster, Resource alert) {
        Notice test =
                new Notice(
                        "test",
                        "node " + self,
                        "This is only a test: node " + self + " can reach you",
                        "holdfast status");
        Outbox outbox = outbox(alert);
        outbox.send(
                alert,
                new Letter(
                        UUID.randomUUID(),
                        cluster,
                        self,
                        alert.name(),
                        List.of(test),
                        List.of(),
                        0,
                        false));
        return outbox.mute().map(MachineReport.Mute::why);
    }
}
