package io.holdfast.node.history;

import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.catalog.BackupHistoryStore;
import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.proto.v1.HistoryRun;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.FeedApi;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.OwnerPortalData;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Micros;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.Resource;
import io.holdfast.transport.wire.RemoteException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Feeds portals with the runs in the catalogs' history (ADR 27). Each database numbers runs as it receives them, and a cursor holds
 * the last number of every database of both sites. So it survives changes of leader, epoch and site, and misses nothing after any
 * downtime. Thread-safe; blocks. Serves one request at a time, so a compromised portal cannot overload a catalog.
 */
public final class PortalJobFeed implements FeedApi {
    private static final Duration PERMIT_TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_DATABASES = 64;
    private static final Pattern POSITION_PATTERN = Pattern.compile("([\\w-]{22})\\.(\\d{1,18})");

    private final Supplier<ClusterState> clusterState;
    private final Function<Endpoint, BackupHistoryStore> catalogs;
    private final SealingKey sealingKey;
    private final InstantSource clock;
    private final Semaphore requestPermit = new Semaphore(1, true);

    /** Guarded by {@code requestPermit}. */
    private @Nullable CachedRoster cachedRoster;

    /**
     * A cached roster.
     *
     * @param inputs the resource lists that it was built from, compared by identity
     */
    private record CachedRoster(
            List<? extends List<VersionedResource>> inputs, Roster roster, Map<String, Followed> byClient) {}

    /** @param sealingKey shared by all nodes */
    public PortalJobFeed(
            Supplier<ClusterState> clusterState,
            Function<Endpoint, BackupHistoryStore> catalogs,
            SealingKey sealingKey,
            InstantSource clock) {
        this.clusterState = clusterState;
        this.catalogs = catalogs;
        this.sealingKey = sealingKey;
        this.clock = clock;
    }

    /** Returns the pseudonymous id under which the feed lists a client or job. */
    public static long opaqueId(SealingKey sealingKey, Object id) {
        return ByteBuffer.wrap(Base64.getUrlDecoder().decode(sealingKey.keyedHash("feed " + id)))
                .getLong();
    }

    private <T> T withPermit(Function<StateQueries, T> handler) {
        if (!Uninterruptibles.tryAcquireUninterruptibly(requestPermit, PERMIT_TIMEOUT)) {
            throw ApiException.unavailable("This node is busy with another portal", "Try again later");
        }
        try {
            StateQueries queries = StateQueries.of(clusterState.get());
            var _ = queries.mbr(); // throws without cluster state, instead of reporting no owners
            return handler.apply(queries);
        } finally {
            requestPermit.release();
        }
    }

    @Override
    public Roster roster() {
        return withPermit(queries -> currentRoster(queries.state()).roster());
    }

    @SuppressWarnings("ReferenceEquality") // a changed list is a new instance
    private CachedRoster currentRoster(ClusterState state) {
        List<? extends List<VersionedResource>> inputs = Stream.of(
                        Resource.Type.CLIENT, Resource.Type.OWNER, Resource.Type.OWNER_NOTE)
                .map(state::resources)
                .toList();
        CachedRoster before = cachedRoster;
        if (before != null
                && IntStream.range(0, inputs.size())
                        .allMatch(i -> inputs.get(i) == before.inputs().get(i))) {
            return before;
        }
        Map<String, Followed> byClient = new HashMap<>();
        for (VersionedResource one : state.resources(Resource.Type.OWNER)) {
            OwnerResource owner = ClientOwnership.read(one);
            int days = 366 * keepYears(state, owner);
            ClientOwnership.clientsOfOwner(state, owner.name())
                    .forEach(client ->
                            byClient.put(client.toString(), new Followed(opaqueId(sealingKey, client), days)));
        }
        List<Followed> all = byClient.values().stream()
                .sorted(Comparator.comparingLong(Followed::system))
                .toList();
        CachedRoster now = new CachedRoster(inputs, new Roster(sealingKey.keyedHash("roster " + all), all), byClient);
        cachedRoster = now;
        return now;
    }

    private static int keepYears(ClusterState state, OwnerResource owner) {
        return owner.people().stream()
                .flatMap(person -> state.resource(Resource.Type.ACCOUNT, person).stream())
                .mapToInt(account -> OwnerPortalData.settings(state, account.resource())
                        .settings()
                        .keepYears())
                .max()
                .orElse(OwnerApi.Settings.DEFAULT.keepYears());
    }

    @Override
    public Page runs(Ask request) {
        return withPermit(queries -> page(queries, currentRoster(queries.state()), request));
    }

    private Page page(StateQueries queries, CachedRoster systems, Ask request) {
        String roster = systems.roster().digest();
        Long wanted = request.system();
        List<String> only = wanted == null
                ? List.of()
                : systems.byClient().entrySet().stream()
                        .filter(one -> one.getValue().system() == wanted)
                        .map(Map.Entry::getKey)
                        .toList();
        if (wanted != null && only.isEmpty()) {
            return new Page(List.of(), request.cursor(), false, roster);
        }
        Map<String, Long> before = parseCursor(request.cursor());
        Map<String, Long> after = new LinkedHashMap<>();
        List<Run> runs = new ArrayList<>();
        boolean more = false;
        boolean silent = false;
        for (Endpoint at : HistoryWriter.databases(queries, queries.activeSite())) {
            try {
                BackupHistoryStore database = catalogs.apply(at);
                String name = sealingKey.keyedHash("database " + database.incarnation());
                long seq = before.getOrDefault(name, 0L);
                List<HistoryRun> some = database.runsAfter(seq, only);
                some.forEach(run -> toFeedRun(run, systems).ifPresent(runs::add));
                after.put(name, some.isEmpty() ? seq : some.getLast().getSeq());
                more |= some.size() == CatalogDatabase.MAX_BATCH;
            } catch (RemoteException e) {
                silent = true;
            }
        }
        if (after.isEmpty()) {
            throw ApiException.unavailable("No catalog answers", "Try again later");
        }
        if (silent) {
            before.forEach(after::putIfAbsent); // resume there once it is reachable
        }
        return new Page(
                runs,
                after.entrySet().stream()
                        .limit(MAX_DATABASES)
                        .map(place -> place.getKey() + "." + place.getValue())
                        .collect(Collectors.joining(",")),
                more,
                roster);
    }

    /** Parses a cursor into positions by database. A missing or malformed position means the beginning. */
    private static Map<String, Long> parseCursor(String cursor) {
        Map<String, Long> places = new LinkedHashMap<>();
        POSITION_PATTERN
                .matcher(cursor)
                .results()
                .limit(MAX_DATABASES)
                .forEach(place -> places.put(place.group(1), Long.parseLong(place.group(2))));
        return places;
    }

    private Optional<Run> toFeedRun(HistoryRun run, CachedRoster systems) {
        long day = BackupHistoryStore.epochDay(run.getMicros());
        long today = BackupHistoryStore.epochDay(Micros.now(clock));
        return Optional.ofNullable(systems.byClient().get(run.getClient()))
                .filter(system -> day >= today - system.keepDays())
                .map(system -> new Run(
                        system.system(),
                        opaqueId(sealingKey, run.getJob()),
                        day,
                        Outcome.valueOf(run.getOutcome().name()),
                        run.getMillis(),
                        run.getBytes(),
                        run.getStoredBytes()));
    }
}
