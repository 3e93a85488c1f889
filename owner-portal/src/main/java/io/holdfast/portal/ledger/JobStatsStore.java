package io.holdfast.portal.ledger;

import com.google.common.base.Throwables;
import io.holdfast.common.InputFiles;
import io.holdfast.common.MariaDbUrls;
import io.holdfast.common.config.PortalConfig;
import io.holdfast.node.api.FeedApi;
import io.micronaut.context.ApplicationContext;
import io.micronaut.data.connection.jdbc.advice.DelegatingDataSource;
import io.micronaut.transaction.SynchronousTransactionManager;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;

/**
 * A portal's job statistics, in SQLite or MariaDB. A feed page and its cursor are stored in one transaction, and jobs are keyed by
 * id, so each counts once despite redelivery or crashes. Single writer, concurrent readers; all calls block.
 */
public final class JobStatsStore implements AutoCloseable {
    /** Up to this many systems are always backfilled individually, rather than by rereading the whole feed. */
    static final int FULL_REREAD_THRESHOLD = 100;

    private static final int MAX_CONNECTIONS = 4;
    private static final int PRUNE_BATCH_SIZE = 200;

    private final ApplicationContext context;
    private final JobStatsRepository repository;
    private final SynchronousTransactionManager<?> transactions;

    private JobStatsStore(ApplicationContext context) {
        this.context = context;
        this.repository = context.getBean(JobStatsRepository.class);
        this.transactions = context.getBean(SynchronousTransactionManager.class);
    }

    /**
     * Opens the configured database, and creates or migrates its tables.
     *
     * @throws IOException naming the database and the cause
     */
    public static JobStatsStore open(PortalConfig config) throws IOException {
        if (config.mariaDb().isEmpty()) {
            Files.createDirectories(
                    config.data(), PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            return open(
                    "sqlite",
                    "jdbc:sqlite:"
                            + config.data().toAbsolutePath().resolve("portal.db")
                            + "?journal_mode=WAL&synchronous=FULL&busy_timeout=20000",
                    "",
                    "");
        }
        PortalConfig.MariaDb server = config.mariaDb().get();
        try {
            return open(
                    "mariadb",
                    MariaDbUrls.withoutTlsOnLoopback(server.url()),
                    server.user(),
                    InputFiles.readFirstLine(server.passwordFile()));
        } catch (FileSystemException e) {
            throw new IOException(
                    "The portal cannot read %s. Write the password of its database there"
                            .formatted(server.passwordFile()),
                    e);
        }
    }

    private static JobStatsStore open(String product, String url, String user, String password) throws IOException {
        Map<String, Object> settings = new HashMap<>();
        Map.of(
                        "url",
                        url,
                        "username",
                        user,
                        "password",
                        password,
                        "driver-class-name",
                        product.equals("sqlite") ? "org.sqlite.JDBC" : "org.mariadb.jdbc.Driver",
                        "dialect",
                        "MYSQL",
                        "maximum-pool-size",
                        MAX_CONNECTIONS,
                        "minimum-idle",
                        1,
                        "connection-timeout",
                        10_000,
                        "pool-name",
                        "portal")
                .forEach((key, value) -> settings.put("datasources.default." + key, value));
        settings.put(PortalConfig.ENABLED_PROPERTY, true); // every bean of this module requires it
        ApplicationContext context = ApplicationContext.builder()
                .deduceEnvironment(false)
                .enableDefaultPropertySources(false)
                .environmentPropertySource(false)
                .banner(false)
                .properties(settings)
                .build();
        try {
            context.start();
            Flyway.configure()
                    .dataSource(DelegatingDataSource.unwrapDataSource(context.getBean(DataSource.class)))
                    .locations("classpath:io/holdfast/portal/migration/" + product)
                    .table("portal_schema_history")
                    .load()
                    .migrate();
            return new JobStatsStore(context);
        } catch (RuntimeException e) {
            context.close();
            throw new IOException(
                    "The portal cannot open its database "
                            + url.replaceFirst("\\?.*", "")
                            + ": "
                            + Throwables.getRootCause(e).getMessage(),
                    e);
        }
    }

    /**
     * Uses a write transaction for reads too: SQLite's driver cannot make a connection read-only, and takes no lock before the
     * first change.
     */
    private <T> T read(Supplier<T> query) {
        return transactions.executeWrite(_ -> query.get());
    }

    private void write(Runnable changes) {
        var _ = read(() -> {
            changes.run();
            return true;
        });
    }

    FeedCursorEntity cursor() {
        return read(() -> repository.getById(FeedCursorEntity.ID));
    }

    /**
     * Stores the list of systems that the feed covers. A new system, or one with a longer retention, needs a backfill, since
     * the cursor has skipped its jobs. If very many systems and most of the list need one, the cursor is reset instead, which
     * is faster.
     */
    void updateRoster(FeedApi.Roster roster) {
        boolean hasBegun = !cursor().place().isEmpty();
        Map<Long, JobStatsRepository.Followed> known = new HashMap<>();
        read(repository::followed).forEach(system -> known.put(system.systemId(), system));
        write(() -> {
            repository.roster(roster.digest());
            for (FeedApi.Followed system : roster.systems()) {
                JobStatsRepository.Followed old = known.remove(system.system());
                boolean stillOwned = old != null && old.standing() != JobStatsRepository.UNOWNED;
                if (old == null || !stillOwned || old.keepDays() != system.keepDays()) {
                    int standing = old != null && stillOwned && old.keepDays() > system.keepDays()
                            ? old.standing()
                            : hasBegun ? JobStatsRepository.NEEDS_BACKFILL : JobStatsRepository.IN_SYNC;
                    repository.forget(system.system());
                    repository.follow(system.system(), system.keepDays(), standing);
                }
            }
            known.values().stream()
                    .filter(old -> old.standing() != JobStatsRepository.UNOWNED)
                    .forEach(old -> repository.stand(old.systemId(), JobStatsRepository.UNOWNED));
            if (repository.behind().size()
                    > Math.max(FULL_REREAD_THRESHOLD, roster.systems().size() / 2)) {
                repository.levelAll();
                repository.place("");
            }
        });
    }

    /** Stores a page of the feed, and advances the cursor. */
    void storePage(FeedApi.Page page) {
        write(() -> {
            repository.place(page.cursor());
            addRuns(page.runs());
        });
    }

    List<Long> systemsToBackfill() {
        return read(repository::behind);
    }

    /** Stores a page of one system's past jobs. The last page marks the system as in sync. */
    void storeBackfillPage(long system, FeedApi.Page page) {
        write(() -> {
            repository.stand(system, page.more() ? JobStatsRepository.NEEDS_BACKFILL : JobStatsRepository.IN_SYNC);
            addRuns(page.runs());
        });
    }

    private record Day(long system, long day) {}

    private void addRuns(List<FeedApi.Run> runs) {
        Set<Day> changed = new HashSet<>();
        for (FeedApi.Run run : runs) {
            @SuppressWarnings("EnumOrdinal") // the order is part of the feed format;
            // JobStatsStoreContractTest pins it
            int outcome = run.outcome().ordinal();
            if (repository.known(run.system(), run.day(), run.job(), outcome) == 0) {
                repository.dropRun(run.system(), run.day(), run.job());
                repository.addRun(
                        run.system(), run.day(), run.job(), outcome, run.millis(), run.bytes(), run.storedBytes());
                changed.add(new Day(run.system(), run.day()));
            }
        }
        for (Day day : changed) {
            repository.dropDay(day.system(), day.day());
            repository.sumUp(day.system(), day.day());
        }
    }

    /** Deletes statistics that are older than the retention that each system's owner last chose. */
    void prune(long today) {
        read(repository::followed).stream()
                .gather(Gatherers.windowFixed(PRUNE_BATCH_SIZE))
                .forEach(some -> write(() -> {
                    for (JobStatsRepository.Followed system : some) {
                        repository.endRuns(system.systemId(), today - system.keepDays());
                        repository.endDays(system.systemId(), today - system.keepDays());
                    }
                }));
    }

    /** Whether all jobs of these systems are stored, up to the cursor. */
    boolean isInSync(List<Long> systems) {
        return systems.isEmpty() || read(() -> repository.level(systems)) == systems.size();
    }

    /** Returns each system's totals since {@code firstDay} (UTC). Systems without jobs are left out. */
    public Map<Long, JobStats> totalsBySystem(List<Long> systems, long firstDay) {
        return systems.isEmpty()
                ? Map.of()
                : read(() -> repository.bySystem(systems, firstDay)).stream()
                        .collect(Collectors.toMap(JobStats::about, sum -> sum));
    }

    /** Returns the totals of each day that has jobs, oldest first. */
    public List<JobStats> totalsByDay(List<Long> systems, long firstDay) {
        return systems.isEmpty() ? List.of() : read(() -> repository.byDay(systems, firstDay));
    }

    /** Returns one {@link io.holdfast.node.api.Outcomes#letter} for each day of a system. */
    public String dailyStatusLetters(long system, long firstDay, int days) {
        char[] strip = "n".repeat(days).toCharArray();
        read(() -> repository.bars(system, firstDay, firstDay + days - 1))
                .forEach(bar ->
                        strip[(int) (bar.epochDay() - firstDay)] = bar.letter().charAt(0));
        return new String(strip);
    }

    @Override
    public void close() {
        context.close();
    }
}
