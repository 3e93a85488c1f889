package io.holdfast.portal.ledger;

import io.micronaut.core.annotation.Introspected;
import io.micronaut.data.annotation.Query;
import io.micronaut.data.jdbc.annotation.JdbcRepository;
import io.micronaut.data.model.query.builder.sql.Dialect;
import io.micronaut.data.repository.GenericRepository;
import java.util.List;

/** The queries on all statistics tables, in SQL that both databases understand. Callers provide the transaction. */
@JdbcRepository(dialect = Dialect.MYSQL)
interface JobStatsRepository extends GenericRepository<FeedCursorEntity, Integer> {
    /** The {@code standing} of a system that no longer has an owner. */
    int UNOWNED = 0;

    /** The {@code standing} of a system whose past jobs have yet to be fetched. */
    int NEEDS_BACKFILL = 1;

    /** The {@code standing} of a system whose jobs are all stored, up to the cursor. */
    int IN_SYNC = 2;

    String SUMS_SQL =
            " AS about, SUM(good) AS good, SUM(at_both) AS at_both, SUM(warned) AS warned, SUM(failed) AS failed, SUM(missed) AS missed,"
                    + " SUM(cancelled) AS cancelled, SUM(stored_bytes) AS stored_bytes, MAX(largest_bytes) AS largest_bytes, SUM(timed) AS timed,"
                    + " SUM(backup_millis) AS backup_millis, SUM(restores) AS restores, SUM(restores_failed) AS restores_failed,"
                    + " SUM(restored_bytes) AS restored_bytes, SUM(restore_millis) AS restore_millis FROM day_sum WHERE system_id IN (:systems) AND epoch_day >= :firstDay";

    /** A row of table {@code followed}. */
    @Introspected
    record Followed(long systemId, int keepDays, int standing) {}

    /** A day, and its {@link io.holdfast.node.api.Outcomes#letter}. */
    @Introspected
    record Bar(long epochDay, String letter) {}

    FeedCursorEntity getById(Integer id);

    @Query("UPDATE feed SET place = :place")
    void place(String place);

    @Query("UPDATE feed SET roster = :roster")
    void roster(String roster);

    @Query("SELECT system_id, keep_days, standing FROM followed")
    List<Followed> followed();

    @Query("SELECT system_id FROM followed WHERE standing = " + NEEDS_BACKFILL + " ORDER BY system_id")
    List<Long> behind();

    @Query("SELECT COUNT(*) FROM followed WHERE standing = " + IN_SYNC + " AND system_id IN (:systems)")
    long level(List<Long> systems);

    @Query("DELETE FROM followed WHERE system_id = :system")
    void forget(long system);

    @Query("INSERT INTO followed VALUES (:system, :keepDays, :standing)")
    void follow(long system, int keepDays, int standing);

    @Query("UPDATE followed SET standing = :standing WHERE system_id = :system")
    void stand(long system, int standing);

    @Query("UPDATE followed SET standing = " + IN_SYNC + " WHERE standing = " + NEEDS_BACKFILL)
    void levelAll();

    @Query(
            "SELECT COUNT(*) FROM run WHERE system_id = :system AND epoch_day = :day AND job_id = :job AND outcome >= :outcome")
    long known(long system, long day, long job, int outcome);

    @Query("DELETE FROM run WHERE system_id = :system AND epoch_day = :day AND job_id = :job")
    void dropRun(long system, long day, long job);

    @Query("INSERT INTO run VALUES (:system, :day, :job, :outcome, :millis, :bytes, :storedBytes)")
    void addRun(long system, long day, long job, int outcome, long millis, long bytes, long storedBytes);

    @Query("DELETE FROM day_sum WHERE system_id = :system AND epoch_day = :day")
    void dropDay(long system, long day);

    @Query(
            "INSERT INTO day_sum SELECT system_id, epoch_day, SUM(outcome BETWEEN 3 AND 6), SUM(outcome IN (5, 6)), SUM(outcome IN (3, 5)),"
                    + " SUM(outcome = 2), SUM(outcome = 0), SUM(outcome = 1), SUM(stored_bytes), MAX(bytes * (outcome BETWEEN 3 AND 6)),"
                    + " SUM(millis > 0 AND outcome BETWEEN 3 AND 6), SUM(millis * (outcome BETWEEN 3 AND 6)), SUM(outcome = 8), SUM(outcome = 7),"
                    + " SUM(bytes * (outcome = 8)), SUM(millis * (outcome = 8)) FROM run WHERE system_id = :system AND epoch_day = :day GROUP BY system_id, epoch_day")
    void sumUp(long system, long day);

    @Query("DELETE FROM run WHERE system_id = :system AND epoch_day < :firstDay")
    void endRuns(long system, long firstDay);

    @Query("DELETE FROM day_sum WHERE system_id = :system AND epoch_day < :firstDay")
    void endDays(long system, long firstDay);

    @Query("SELECT system_id" + SUMS_SQL + " GROUP BY system_id")
    List<JobStats> bySystem(List<Long> systems, long firstDay);

    @Query("SELECT epoch_day" + SUMS_SQL + " GROUP BY epoch_day ORDER BY epoch_day")
    List<JobStats> byDay(List<Long> systems, long firstDay);

    @Query(
            "SELECT epoch_day, CASE WHEN at_both > 0 THEN 'b' WHEN good > 0 THEN 'l' WHEN failed > 0 THEN 'f' WHEN missed > 0 THEN 'm' ELSE 'n' END AS letter"
                    + " FROM day_sum WHERE system_id = :system AND epoch_day BETWEEN :firstDay AND :lastDay")
    List<Bar> bars(long system, long firstDay, long lastDay);
}
