package io.holdfast.node.jobs;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Requests;
import io.holdfast.node.record.RecordView;
import io.holdfast.node.record.RecordView.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the backups and rehearsals that the schedules in the resource DB ask for (F16). Runs on the
 * active leader. A firing's job id follows from its client and its time, so a firing that two leaders
 * see starts one job; likewise a rehearsal's report. While a client's last scheduled backup is open, no other
 * one is started for it. A client whose policy has an RPO is also backed up whenever that needs it ({@link RecoveryPoint}). What fell into a time without a leader is made up for
 * by one backup of each client, as soon as somebody leads again; missed rehearsals are not.
 */
public final class Scheduler {
    private static final Logger LOG = LoggerFactory.getLogger(Scheduler.class);

    private static final int SAMPLES = 3;

    /** A round comes every second. After a longer pause, what became due meanwhile was missed. */
    private static final Duration PAUSE = Duration.ofSeconds(10);

    /** How far back a missed start is looked for, the nearest first. */
    private static final List<Duration> BACK =
            List.of(
                    Duration.ofHours(1),
                    Duration.ofDays(1),
                    Duration.ofDays(8),
                    Duration.ofDays(32),
                    Duration.ofDays(367));

    private final Supplier<ClusterState> record;
    private final InstantSource clock;

    private Consumer<Requests.Backup> start = _ -> {};
    private Consumer<Requests.Rehearsal> rehearse = _ -> {};
    private Instant checked;
    private Instant nextPoints = Instant.MIN;
    private boolean begun;

    /** A scheduler of what the record says, as of now. */
    public Scheduler(Supplier<ClusterState> record, InstantSource clock) {
        this.record = record;
        this.clock = clock;
        this.checked = clock.instant();
    }

    public void startsWith(Consumer<Requests.Backup> starter) {
        start = starter;
    }

    public void rehearsesWith(Consumer<Requests.Rehearsal> rehearser) {
        rehearse = rehearser;
    }

    /** Fires what became due since the last round. */
    public synchronized void round() {
        Instant now = clock.instant();
        Instant last = checked;
        Instant since = last.isBefore(now.minusSeconds(60)) ? now.minusSeconds(60) : last;
        checked = now;
        RecordView lookup = RecordView.in(record.get());
        for (VersionedResource resource : lookup.state().resources(Resource.Type.SCHEDULE)) {
            ScheduleResource schedule = ScheduleResource.of(resource.resource());
            if (schedule.isOfRehearsals()) {
                UUID id = resource.resource().id();
                due(schedule, since, now).ifPresent(at -> rehearse(lookup, id, at));
            }
        }
        boolean paused = !begun || Duration.between(last, now).compareTo(PAUSE) > 0;
        begun = true;
        Map<UUID, Instant> known = paused ? scheduled(lookup) : Map.of();
        // A schedule is read once for its group, not for each of its clients.
        Map<String, Optional<Instant>> starts = new HashMap<>();
        for (Client client : lookup.clients()) {
            Instant from = known.get(client.id());
            Optional<Instant> due =
                    starts.computeIfAbsent(
                            client.view().group() + " " + from,
                            _ ->
                                    from == null
                                            ? due(lookup, client, since, now)
                                            : missed(lookup, client, from, now));
            if (due.isPresent()
                    && RecordView.unbacked(client.view(), lookup.state().epoch().site())
                            .isEmpty()) {
                fire(lookup, client, due.get(), schedule(lookup, client).orElseThrow().level());
            }
        }
        if (!now.isBefore(nextPoints) || now.isBefore(last)) {
            nextPoints = now.plus(PAUSE);
            firePoints(RecordView.in(record.get()), now);
        }
    }

    /** Backs up whom the RPO of a policy asks for. */
    private void firePoints(RecordView lookup, Instant now) {
        Map<UUID, RecoveryPoint> points =
                RecoveryPoint.all(lookup, ChronoUnit.MICROS.between(Instant.EPOCH, now));
        for (Client client : lookup.clients()) {
            RecoveryPoint point = points.get(client.id());
            if (point != null && !point.busy()) {
                Instant due = Instant.EPOCH.plus(point.dueMicros(), ChronoUnit.MICROS);
                // The scheduled one may be a full one, and does as well.
                Instant soon = now.plus(point.takes().multipliedBy(5).dividedBy(4)).plusSeconds(60);
                if (!due.isAfter(now) && due(lookup, client, now, soon).isEmpty()) {
                    fire(lookup, client, due, "incremental");
                }
            }
        }
    }

    /** When each client was last backed up by schedule; of one that never was, when it was added. */
    private static Map<UUID, Instant> scheduled(RecordView lookup) {
        Map<UUID, Instant> last = new HashMap<>();
        for (Client client : lookup.clients()) {
            if (client.id().version() == 7) {
                last.put(client.id(), Instant.ofEpochMilli(Uuid7.epochMillis(client.id())));
            }
        }
        for (JobRecord job : lookup.state().jobs()) {
            if (isOfSchedule(job.id(), job.client())) {
                Instant due = Instant.ofEpochMilli(Uuid7.epochMillis(job.id()));
                last.merge(job.client(), due, (a, b) -> a.isAfter(b) ? a : b);
            }
        }
        return last;
    }

    /** The newest start of a client's schedule that nobody made since its last one. */
    private static Optional<Instant> missed(
            RecordView lookup, Client client, Instant since, Instant now) {
        return schedule(lookup, client).flatMap(s -> newest(s, since, now));
    }

    /** The newest start of a schedule after one moment and until another. */
    public static Optional<Instant> newest(ScheduleResource schedule, Instant since, Instant now) {
        for (Duration back : BACK) {
            Instant from = now.minus(back).isAfter(since) ? now.minus(back) : since;
            Optional<Instant> newest = Optional.empty();
            for (Optional<Instant> next = due(schedule, from, now);
                    next.isPresent();
                    next = due(schedule, next.get(), now)) {
                newest = next;
            }
            if (newest.isPresent()) {
                return newest;
            }
        }
        return Optional.empty();
    }

    private static Optional<Instant> due(
            RecordView lookup, Client client, Instant since, Instant now) {
        return schedule(lookup, client).flatMap(s -> due(s, since, now));
    }

    /** The first start of a schedule after one moment and until another. */
    public static Optional<Instant> due(ScheduleResource schedule, Instant since, Instant now) {
        return Optional.ofNullable(
                        schedule.cron().next(ZonedDateTime.ofInstant(since, schedule.zone())))
                .map(ZonedDateTime::toInstant)
                .filter(next -> !next.isAfter(now));
    }

    /** A rehearsal takes minutes: the schedules go on beside it. */
    private void rehearse(RecordView lookup, UUID schedule, Instant due) {
        UUID id =
                Uuid7.of(
                        due.toEpochMilli(),
                        schedule.getMostSignificantBits(),
                        schedule.getLeastSignificantBits());
        if (lookup.state().resource(id).isPresent()) {
            return;
        }
        Thread.ofVirtual()
                .name("rehearsal-" + id)
                .start(() -> {
                    try {
                        rehearse.accept(new Requests.Rehearsal(SAMPLES, id));
                    } catch (ApiException e) {
                        LOG.warn("Scheduled rehearsal {} failed: {}", id, e.getMessage());
                    }
                });
    }

    public static Optional<ScheduleResource> schedule(RecordView lookup, Client client) {
        try {
            return lookup.schedule(client).filter(s -> !s.isOfRehearsals());
        } catch (ApiException e) {
            return Optional.empty();
        }
    }

    /** The job of a firing. */
    public static UUID jobId(UUID client, long dueMillis) {
        return Uuid7.of(
                dueMillis, client.getMostSignificantBits(), client.getLeastSignificantBits());
    }

    /** Whether a schedule has started a job of a client. */
    static boolean isOfSchedule(UUID job, UUID client) {
        return job.version() == 7 && job.equals(jobId(client, Uuid7.epochMillis(job)));
    }

    private void fire(RecordView lookup, Client client, Instant due, String level) {
        UUID job = jobId(client.id(), due.toEpochMilli());
        if (lookup.state().job(job).isPresent()) {
            return;
        }
        Optional<UUID> open =
                lookup.state().openJobs().stream()
                        .map(JobRecord::id)
                        .filter(id -> isOfSchedule(id, client.id()))
                        .findFirst();
        if (open.isPresent()) {
            LOG.warn(
                    "Scheduled backup of {} is left out: the one before, job {}, is not done",
                    client.view().name(),
                    open.get());
            return;
        }
        try {
            start.accept(new Requests.Backup(client.id().toString(), null, level, job));
        } catch (ApiException e) {
            LOG.warn(
                    "Scheduled backup of {} was not started: {}",
                    client.view().name(),
                    e.getMessage());
        }
    }
}
