package io.holdfast.node.service.owners;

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
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import java.io.IOException;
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
    private static final long INITIAL_LOOKBACK_MICROS = TimeUnit.HOURS.toMicros(1);

    private static final Duration RETRY_DELAY = Duration.ofMinutes(5);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(30);
    private static final Duration CLEANUP_INTERVAL = Duration.ofHours(1);
    private static final int MAX_CONCURRENT_SENDS = 8;

    private final ClusterStateStore stateStore;
    private final OwnerMessageSender sender;
    private final SealingKey sealingKey;
    private final InstantSource clock;

    /** When each account may be sent its next message. */
    private final Map<UUID, Wait> delaysByAccount = new ConcurrentHashMap<>();

    private Instant lastCheck = Instant.EPOCH;
    private Instant lastCleanup = Instant.EPOCH;

    /** @param sealingKey shared by all nodes */
    public OwnerNotifier(
            ClusterStateStore stateStore, OwnerMessageSender sender, SealingKey sealingKey, InstantSource clock) {
        this.stateStore = stateStore;
        this.sender = sender;
        this.sealingKey = sealingKey;
        this.clock = clock;
    }

    /** Sends the due messages and waits for them. Skips those not yet started once this node is no longer the leader. */
    public void sendDue(BooleanSupplier isLeader) {
        ClusterState state = stateStore.state();
        Instant now = clock.instant();
        if (Duration.between(lastCleanup, now).abs().compareTo(CLEANUP_INTERVAL) >= 0) {
            lastCleanup = now;
            OwnerPortalData.orphanedNotes(state).forEach(stateStore::delete);
        }
        Optional<Duration> gather = OwnerSubmissionService.ownerChannels(state)
                .map(alert -> AlertResource.of(alert).gather())
                .min(Comparator.naturalOrder());
        List<VersionedResource> portals = state.resources(Resource.Type.PORTAL);
        if (gather.isEmpty()
                || portals.isEmpty()
                || Duration.between(lastCheck, now)
                                .abs()
                                .compareTo(Collections.min(List.of(CHECK_INTERVAL, gather.get())))
                        < 0) {
            return;
        }
        lastCheck = now;
        delaysByAccount.values().removeIf(wait -> !wait.until().isAfter(now));
        String portal = "https://" + portals.getFirst().resource().info().get("address");
        StateQueries queries = StateQueries.of(state);
        try (ExecutorService threads = Executors.newFixedThreadPool(
                MAX_CONCURRENT_SENDS, Thread.ofVirtual().factory())) {
            for (String person : ClientOwnership.ownersByPerson(state).keySet()) {
                ClientOwnership.ownerAccount(state, person)
                        .flatMap(account -> dueMessage(queries, account, portal, now))
                        .filter(this::canSendNow)
                        .ifPresent(due -> threads.execute(() -> {
                            if (isLeader.getAsBoolean()) {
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
            OwnerMessage message,
            OwnerPortalData.NotifiedUpTo before,
            long untilMicros) {}

    /** @param failedAddress the address at which the last message failed, or empty */
    private record Wait(Instant until, String failedAddress) {}

    /** Whether the account's delay is over. A corrected address skips the retry delay. */
    private boolean canSendNow(Due due) {
        Wait wait = delaysByAccount.get(due.account());
        return wait == null
                || (!wait.failedAddress().isEmpty() && !wait.failedAddress().equals(due.to()));
    }

    private Optional<Due> dueMessage(StateQueries queries, Resource account, String portal, Instant now) {
        ClusterState state = queries.state();
        OwnerPortalData.Preferences preferences = OwnerPortalData.settings(state, account);
        if (preferences.settings().to().isEmpty()) {
            return Optional.empty();
        }
        OwnerPortalData.NotifiedUpTo notified = OwnerPortalData.notifiedUpTo(state, account.id())
                .orElse(new OwnerPortalData.NotifiedUpTo(
                        preferences.savedMicros() == 0 ? Micros.of(now) - INITIAL_LOOKBACK_MICROS : 0, ""));
        long after = Math.max(notified.untilMicros(), preferences.savedMicros() - 1);
        List<OwnerNotifications.Item> news =
                new OwnerNotifications(queries, account.name(), preferences, now).after(after);
        if (news.isEmpty()) {
            return Optional.empty();
        }
        long until = news.getLast().micros();
        String to = OwnerSubmissionService.address(sealingKey, account.id(), preferences);
        OwnerMessage message = new OwnerMessage(
                StateQueries.idOf(account.id() + " " + until),
                queries.mbr().name(),
                account.name(),
                portal,
                news.stream()
                        .map(item -> new OwnerMessage.Line(item.kind(), item.text(), item.page()))
                        .toList());
        return OwnerSubmissionService.channelFor(state, to)
                .map(alert -> new Due(
                        account.id(),
                        alert,
                        to,
                        message,
                        new OwnerPortalData.NotifiedUpTo(after, notified.problem()),
                        until));
    }

    private void send(Due due) {
        OwnerPortalData.NotifiedUpTo notified;
        try {
            sender.send(due.alert(), due.to(), due.message());
            notified = new OwnerPortalData.NotifiedUpTo(due.untilMicros(), "");
            delaysByAccount.put(
                    due.account(),
                    new Wait(clock.instant().plus(AlertResource.of(due.alert()).gather()), ""));
        } catch (IOException e) {
            notified = new OwnerPortalData.NotifiedUpTo(
                    due.before().untilMicros(), LogSanitizer.of(String.valueOf(e.getMessage()), 300));
            delaysByAccount.put(due.account(), new Wait(clock.instant().plus(RETRY_DELAY), due.to()));
            LOG.info("Data owner {} will be notified later: {}", due.message().person(), notified.problem());
        }
        try {
            if (!notified.equals(due.before())) {
                stateStore.put(OwnerPortalData.toNote(due.account(), notified));
            }
        } catch (ApiException e) {
            LOG.info("Data owner {} may be notified again: {}", due.message().person(), e.getMessage());
        }
    }
}
