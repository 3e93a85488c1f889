package io.holdfast.portal.ledger;

import com.google.common.base.Throwables;
import io.holdfast.common.InputFiles;
import io.holdfast.common.config.PortalConfig;
import io.holdfast.node.api.FeedApi;
import io.holdfast.standard.TextFiles;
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
    /** So many systems catch up one by one in any case. */
    static final int ONE_BY_ONE = 100;

    private static final int CONNECTIONS = 4;
    private static final int SYSTEMS_AT_ONCE = 200;

    private final ApplicationContext context;
    private final JobStatsRepository tables;
    private final SynchronousTransactionManager<?> transactions;

    private JobStatsStore(ApplicationContext context) {
        this.context = context;
        this.tables = context.getBean(JobStatsRepository.class);
        this.transactions = context.getBean(SynchronousTransactionManager.class);
    }

    /** Opens the one that a configuration names, and makes its tables. @throws IOException saying which, and why not */
    public static JobStatsStore open(PortalConfig config) throws IOException {
        if (config.mariaDb().isEmpty()) {
            Files.createDirectories(
                    config.data(),
                    PosixFilePermissions.asFileAttribute(
                            PosixFilePermissions.fromString("rwx------")));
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
                    server.url(),
                    server.user(),
                    TextFiles.firstLine(InputFiles.read(server.passwordFile())));
        } catch (FileSystemException e) {
            throw new IOException(
                    "The portal cannot read "
                            + server.passwordFile()
                            + ". Write the password of its database there",
                    e);
        }
    }

    private static JobStatsStore open(String product, String url, String user, String password)
            throws IOException {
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
                        CONNECTIONS,
                        "minimum-idle",
                        1,
                        "connection-timeout",
                        10_000,
                        "pool-name",
                        "portal")
                .forEach((key, value) -> settings.put("datasources.default." + key, value));
        settings.put(PortalConfig.ENABLED, true); // every bean of this module requires it
        ApplicationContext context =
                ApplicationContext.builder()
                        .deduceEnvironment(false)
                        .enableDefaultPropertySources(false)
                        .environmentPropertySource(false)
                        .banner(false)
                        .properties(settings)
                        .build();
        try {
            context.start();
            Flyway.configure()
                    .dataSource(
                            DelegatingDataSource.unwrapDataSource(
                                    context.getBean(DataSource.class)))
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

    /** Also what only reads: SQLite's driver cannot make a connection read-only, and takes no lock before the first change. */
    private <T> T read(Supplier<T> question) {
        return transactions.executeWrite(_ -> question.get());
    }

    private void write(Runnable changes) {
        var _ =
                read(() -> {
                    changes.run();
                    return true;
                });
    }

    FeedCursorEntity place() {
        return read(() -> tables.getById(FeedCursorEntity.ID));
    }

    /** From now on pages keep to these systems. Of a new one, and one that is to be kept longer, the cursor has passed jobs over.
     * Where that is so of very many, and of most, the cursor begins anew: that is quicker than to ask for each. */
    void follow(FeedApi.Roster roster) {
        boolean hasBegun = !place().place().isEmpty();
        Map<Long, JobStatsRepository.Followed> known = new HashMap<>();
        read(tables::followed).forEach(system -> known.put(system.systemId(), system));
        write(() -> {
            tables.roster(roster.digest());
            for (FeedApi.Followed system : roster.systems()) {
                JobStatsRepository.Followed old = known.remove(system.system());
                boolean goesOn = old != null && old.standing() != JobStatsRepository.LEFT;
                if (old == null || !goesOn || old.keepDays() != system.keepDays()) {
                    int standing =
                            old != null && goesOn && old.keepDays() > system.keepDays()
                                    ? old.standing()
                                    : hasBegun
                                            ? JobStatsRepository.BEHIND
                                            : JobStatsRepository.LEVEL;
                    tables.forget(system.system());
                    tables.follow(system.system(), system.keepDays(), standing);
                }
            }
            known.values().stream()
                    .filter(old -> old.standing() != JobStatsRepository.LEFT)
                    .forEach(old -> tables.stand(old.systemId(), JobStatsRepository.LEFT));
            if (tables.behind().size() > Math.max(ONE_BY_ONE, roster.systems().size() / 2)) {
                tables.levelAll();
                tables.place("");
            }
        });
    }

    /** Takes a page of all systems, and goes on behind it. */
    void take(FeedApi.Page page) {
        write(() -> {
            tables.place(page.cursor());
            add(page.runs());
        });
    }

    /** The systems whose past is yet to be fetched. */
    List<Long> behind() {
        return read(tables::behind);
    }

    /** Takes a page of one such system; with the last one it is up to date. */
    void catchUp(long system, FeedApi.Page page) {
        write(() -> {
            tables.stand(
                    system, page.more() ? JobStatsRepository.BEHIND : JobStatsRepository.LEVEL);
            add(page.runs());
        });
    }

    private record Day(long system, long day) {}

    private void add(List<FeedApi.Run> runs) {
        Set<Day> changed = new HashSet<>();
        for (FeedApi.Run run : runs) {
            @SuppressWarnings(
                    "EnumOrdinal") // its order is part of the feed, and JobStatsStoreContractTest
            // holds it
            int outcome = run.outcome().ordinal();
            if (tables.known(run.system(), run.day(), run.job(), outcome) == 0) {
                tables.dropRun(run.system(), run.day(), run.job());
                tables.addRun(
                        run.system(),
                        run.day(),
                        run.job(),
                        outcome,
                        run.millis(),
                        run.bytes(),
                        run.storedBytes());
                changed.add(new Day(run.system(), run.day()));
            }
        }
        for (Day day : changed) {
            tables.dropDay(day.system(), day.day());
            tables.sumUp(day.system(), day.day());
        }
    }

    /** Deletes what is older than its owner wants, or last wanted. */
    void prune(long today) {
        read(tables::followed).stream()
                .gather(Gatherers.windowFixed(SYSTEMS_AT_ONCE))
                .forEach(some ->
                        write(() -> {
                            for (JobStatsRepository.Followed system : some) {
                                tables.endRuns(system.systemId(), today - system.keepDays());
                                tables.endDays(system.systemId(), today - system.keepDays());
                            }
                        }));
    }

    /** Whether all of these systems is here, as far as the feed was read. */
    boolean isLevel(List<Long> systems) {
        return systems.isEmpty() || read(() -> tables.level(systems)) == systems.size();
    }

    /** The jobs of each of these systems, from a day of UTC on; one without any is left out. */
    public Map<Long, JobStats> bySystem(List<Long> systems, long firstDay) {
        return systems.isEmpty()
                ? Map.of()
                : read(() -> tables.bySystem(systems, firstDay)).stream()
                        .collect(Collectors.toMap(JobStats::about, sum -> sum));
    }

    /** Those of each day that has any, oldest first. */
    public List<JobStats> byDay(List<Long> systems, long firstDay) {
        return systems.isEmpty() ? List.of() : read(() -> tables.byDay(systems, firstDay));
    }

    /** The {@link io.holdfast.node.api.Outcomes#letter} of so many days of a system. */
    public String strip(long system, long firstDay, int days) {
        char[] strip = "n".repeat(days).toCharArray();
        read(() -> tables.bars(system, firstDay, firstDay + days - 1))
                .forEach(bar -> strip[(int) (bar.epochDay() - firstDay)] = bar.letter().charAt(0));
        return new String(strip);
    }

    @Override
    public void close() {
        context.close();
    }
}
