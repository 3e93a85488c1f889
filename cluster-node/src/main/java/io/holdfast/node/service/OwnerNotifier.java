package io.holdfast.node.service;

import io.holdfast.common.LogSanitizer;
import io.holdfast.node.alerts.OwnerMessage;
import io.holdfast.node.alerts.OwnerMessageSender;
import io.holdfast.node.api.ApiException;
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
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends data owners the notifications that they have subscribed to, while this node leads. Each user's position is in the cluster
 * state, so a new leader resumes there. If a position update is lost, the message is resent with the same id. Not thread-safe.
 */
public final class OwnerNotifier {
    private static final Logger LOG = LoggerFactory.getLogger(OwnerNotifier.class);

    /** How far back a user's first notification reaches. */
    private static final long FIRST_MICROS = TimeUnit.HOURS.toMicros(1);

    private static final Duration AGAIN = Duration.ofMinutes(5);
    private static final Duration LOOK = Duration.ofSeconds(30);
    private static final Duration TIDY = Duration.ofHours(1);
    private static final int AT_ONCE = 8;

    private final ClusterStateStore log;
    private final OwnerMessageSender sender;
    private final SealingKey seal;
    private final InstantSource clock;

    /** When each account may be sent its next message. */
    private final Map<UUID, Wait> waits = new ConcurrentHashMap<>();

    private Instant looked = Instant.EPOCH;
    private Instant tidied = Instant.EPOCH;

    /** @param sealingKey shared by all nodes */
    public OwnerNotifier(
            ClusterStateStore log,
            OwnerMessageSender sender,
            SealingKey seal,
            InstantSource clock) {
        this.log = log;
        this.sender = sender;
        this.seal = seal;
        this.clock = clock;
    }

    /** Sends the due messages and waits for them. Skips those not yet started once this node is no longer the leader. */
    public void round(BooleanSupplier leads) {
        ClusterState state = log.state();
        Instant now = clock.instant();
        if (Duration.between(tidied, now).abs().compareTo(TIDY) >= 0) {
            tidied = now;
            OwnerPortalData.stale(state)
                    .forEach(id ->
                            log.submit(
                                    new StateCommand.DeleteResource(id, StateCommand.ANY_VERSION)));
        }
        Optional<Duration> gather =
                OwnerSubmissionService.ways(state)
                        .map(alert -> AlertResource.of(alert).gather())
                        .min(Comparator.naturalOrder());
        List<VersionedResource> portals = state.resources(Resource.Type.PORTAL);
        if (gather.isEmpty()
                || portals.isEmpty()
                || Duration.between(looked, now)
                                .abs()
                                .compareTo(Collections.min(List.of(LOOK, gather.get())))
                        < 0) {
            return;
        }
        looked = now;
        waits.values().removeIf(wait -> !wait.until().isAfter(now));
        String portal = "https://" + portals.getFirst().resource().info().get("address");
        StateQueries record = StateQueries.in(state);
        try (ExecutorService threads =
                Executors.newFixedThreadPool(AT_ONCE, Thread.ofVirtual().factory())) {
            for (String person : ClientOwnership.byPerson(state).keySet()) {
                ClientOwnership.account(state, person)
                        .flatMap(account -> due(record, account, portal, now))
                        .filter(this::mayLeave)
                        .ifPresent(due ->
                                threads.execute(() -> {
                                    if (leads.getAsBoolean()) {
                                        send(due);
                                    }
                                }));
            }
        }
    }

    private record Due(
            UUID account,
            Resource alert,
            String to,
            OwnerMessage letter,
            OwnerPortalData.NotifiedUpTo before,
            long untilMicros) {}

    /** @param failedAddress the address at which the last message failed, or empty */
    private record Wait(Instant until, String failed) {}

    /** Whether the account's delay is over. A corrected address skips the retry delay. */
    private boolean mayLeave(Due due) {
        Wait wait = waits.get(due.account());
        return wait == null || (!wait.failed().isEmpty() && !wait.failed().equals(due.to()));
    }

    private Optional<Due> due(StateQueries record, Resource account, String portal, Instant now) {
        ClusterState state = record.state();
        OwnerPortalData.Preferences kept = OwnerPortalData.settings(state, account);
        if (kept.settings().to().isEmpty()) {
            return Optional.empty();
        }
        OwnerPortalData.NotifiedUpTo told =
                OwnerPortalData.told(state, account.id())
                        .orElse(
                                new OwnerPortalData.NotifiedUpTo(
                                        kept.savedMicros() == 0
                                                ? now.toEpochMilli() * 1000 - FIRST_MICROS
                                                : 0,
                                        ""));
        long after = Math.max(told.untilMicros(), kept.savedMicros() - 1);
        List<OwnerNotifications.Item> news =
                new OwnerNotifications(record, account.name(), kept, now).after(after);
        if (news.isEmpty()) {
            return Optional.empty();
        }
        long until = news.getLast().micros();
        String to = OwnerSubmissionService.address(seal, account.id(), kept);
        OwnerMessage letter =
                new OwnerMessage(
                        UUID.nameUUIDFromBytes(
                                (account.id() + " " + until).getBytes(StandardCharsets.UTF_8)),
                        record.mbr().name(),
                        account.name(),
                        portal,
                        news.stream()
                                .map(item ->
                                        new OwnerMessage.Line(
                                                item.kind(), item.text(), item.page()))
                                .toList());
        return OwnerSubmissionService.way(state, to)
                .map(alert ->
                        new Due(
                                account.id(),
                                alert,
                                to,
                                letter,
                                new OwnerPortalData.NotifiedUpTo(after, told.problem()),
                                until));
    }

    private void send(Due due) {
        OwnerPortalData.NotifiedUpTo told;
        try {
            sender.send(due.alert(), due.to(), due.letter());
            told = new OwnerPortalData.NotifiedUpTo(due.untilMicros(), "");
            waits.put(
                    due.account(),
                    new Wait(clock.instant().plus(AlertResource.of(due.alert()).gather()), ""));
        } catch (IOException e) {
            told =
                    new OwnerPortalData.NotifiedUpTo(
                            due.before().untilMicros(),
                            LogSanitizer.of(String.valueOf(e.getMessage()), 300));
            waits.put(due.account(), new Wait(clock.instant().plus(AGAIN), due.to()));
            LOG.info(
                    "Data owner {} will be notified later: {}",
                    due.letter().person(),
                    told.problem());
        }
        try {
            if (!told.equals(due.before())) {
                log.submit(
                        new StateCommand.PutResource(
                                OwnerPortalData.of(due.account(), told), StateCommand.ANY_VERSION));
            }
        } catch (ApiException e) {
            LOG.info(
                    "Data owner {} may be notified again: {}",
                    due.letter().person(),
                    e.getMessage());
        }
    }
}
