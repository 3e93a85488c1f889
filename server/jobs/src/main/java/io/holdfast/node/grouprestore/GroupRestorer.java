package io.holdfast.node.grouprestore;

import io.holdfast.agent.proto.v1.SettingsPiece;
import io.holdfast.common.LogSanitizer;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Audit;
import io.holdfast.node.api.GroupRestoreApi.DeviceResult;
import io.holdfast.node.api.GroupRestoreApi.GroupRestore;
import io.holdfast.node.api.GroupRestoreApi.GroupState;
import io.holdfast.node.api.GroupRestoreApi.ReferenceBackup;
import io.holdfast.node.grouprestore.GroupRestoreRecord.Device;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.jobs.DeviceConnection;
import io.holdfast.node.jobs.DeviceSettingsExecutor;
import io.holdfast.node.jobs.UndoCopier;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the group restores of the cluster state while this node leads the active site; each leadership has one, and one thread that
 * calls {@link #run} repeatedly. A pass tries every open device of a job, {@value #MAX_CONCURRENT_DEVICES} at a time, and
 * writes their results each second. The next pass follows after a pause that doubles, up to a minute.
 *
 * <p>Results that a lost leader had not written are redone; devices recognize an order they have already executed. The retry period
 * starts when this leader picks up the job, so an outage does not consume it.
 */
public final class GroupRestorer implements Runnable {
    static final int MAX_CONCURRENT_DEVICES = 256;

    /** How many ended jobs the cluster state retains. Dry runs are counted separately. */
    static final int MAX_ENDED_JOBS = 10;

    private static final Logger LOG = LoggerFactory.getLogger(GroupRestorer.class);
    private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(1);
    private static final long WRITE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ActiveSite site;
    private final DeviceConnection.Factory connectionFactory;
    private final SecurityAlarmSink alarms;
    private final Audit audit;
    private final InstantSource clock;
    private final Map<UUID, Pace> retrySchedules = new HashMap<>();

    /** The site that this node leads. */
    interface ActiveSite {
        ClusterState state();

        /** @throws ApiException if the write fails or its outcome is unknown */
        void write(StateCommand command);

        /** Whether this node may currently send commands to devices. */
        boolean mayCommand();

        /** Reads the frames of a reference backup. */
        SettingsPiece fetchPiece(UUID id) throws RemoteException;

        /** Makes the undo copy of a device's settings. @return why it has failed, if it has */
        Optional<String> saveSettings(UUID device, UUID groupRestore) throws InterruptedException;
    }

    /** A job's retry schedule. */
    private record Pace(Instant nextPass, Duration delay, Instant deadline) {}

    GroupRestorer(
            ActiveSite site,
            DeviceConnection.Factory connectionFactory,
            SecurityAlarmSink alarms,
            Audit audit,
            InstantSource clock) {
        this.site = site;
        this.connectionFactory = connectionFactory;
        this.alarms = alarms;
        this.audit = audit;
        this.clock = clock;
    }

    /** Returns a factory that creates a restorer each time this node becomes leader. */
    public static Supplier<Runnable> factory(
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients,
            UndoCopier undoCopier,
            BooleanSupplier mayCommand,
            SecurityAlarmSink alarms,
            Audit audit,
            InstantSource clock) {
        ActiveSite site = new ActiveSite() {
            @Override
            public ClusterState state() {
                return stateStore.state();
            }

            @Override
            public void write(StateCommand command) {
                stateStore.submit(command);
            }

            @Override
            public boolean mayCommand() {
                return mayCommand.getAsBoolean();
            }

            @Override
            public Optional<String> saveSettings(UUID device, UUID groupRestore) throws InterruptedException {
                return undoCopier.saveSettings(device, groupRestore);
            }

            @Override
            public SettingsPiece fetchPiece(UUID id) throws RemoteException {
                StateQueries queries = stateStore.queries();
                return DeviceSettingsExecutor.fetch(rpcClients, queries, rpcClients.catalogRow(queries, id));
            }
        };
        return () -> new GroupRestorer(site, DeviceConnection.grpcFactory(rpcClients), alarms, audit, clock);
    }

    /** Advances all open jobs, oldest first. Blocks until their due passes are done. */
    @Override
    public void run() {
        try {
            for (GroupRestoreRecord job : GroupRestoreRecord.all(site.state()).reversed()) {
                if (!job.state().hasEnded() && mayWork()) {
                    advance(reload(job));
                }
            }
        } catch (ApiException e) {
            retrySchedules.clear(); // results may be lost, as after a leader change
            LOG.info("Group restores continue in the next round: {}", e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Whether this node may run jobs. Not in a switchover, which waits for writes to stop; the other site continues them. */
    private boolean mayWork() {
        return site.mayCommand() && site.state().pendingSwitchover().isEmpty();
    }

    private GroupRestoreRecord reload(GroupRestoreRecord job) {
        return GroupRestoreRecord.find(site.state(), job.id()).orElse(job);
    }

    private void advance(GroupRestoreRecord job) throws InterruptedException {
        boolean expired = Micros.now(clock) > job.terms().lapsesMicros();
        Optional<String> revoked = job.revokedAttester(site.state());
        if (revoked.isPresent()) {
            end(job, revoked.get() + " was revoked, and that has ended the job");
        } else if (job.state() == GroupState.CANCELLING || expired) {
            end(job, expired ? "The request expired before its turn" : "The job was cancelled before its turn");
        } else if (job.state() == GroupState.RUNNING) {
            if (!retrySchedules.containsKey(job.id())) {
                site.write(job.updateCommand(new GroupRestoreRecord.Progress(
                        GroupState.RUNNING, job.progress().leaders() + 1, 0)));
                Instant now = clock.instant();
                retrySchedules.put(
                        job.id(),
                        new Pace(
                                now,
                                Duration.ofSeconds(1),
                                now.plusSeconds(job.terms().retrySeconds())));
                LOG.info(
                        "Group restore {} of {} devices started",
                        job.id(),
                        job.terms().devices());
            }
            runPassIfDue(reload(job), Objects.requireNonNull(retrySchedules.get(job.id())));
        }
    }

    private void runPassIfDue(GroupRestoreRecord job, Pace pace) throws InterruptedException {
        if (clock.instant().isBefore(pace.nextPass())) {
            return;
        }
        List<Device> devices = new ArrayList<>(job.devices(site.state()));
        if (!runPass(job, devices)) {
            return;
        }
        Instant now = clock.instant();
        if (devices.stream().noneMatch(device -> device.result().isOpen()) || !now.isBefore(pace.deadline())) {
            end(reload(job), "");
            return;
        }
        Duration pause = Collections.min(List.of(pace.delay().multipliedBy(2), MAX_RETRY_DELAY));
        retrySchedules.put(
                job.id(), new Pace(Collections.min(List.of(now.plus(pause), pace.deadline())), pause, pace.deadline()));
    }

    private record Visited(int index, Device device) {}

    /**
     * Tries each open device, unless the job is stopped meanwhile.
     *
     * @return whether all were tried
     */
    private boolean runPass(GroupRestoreRecord job, List<Device> devices) throws InterruptedException {
        DeviceRestoreSteps steps = new DeviceRestoreSteps(
                job,
                job.terms().references().stream().map(this::loadReference).toList(),
                connectionFactory,
                site,
                alarms);
        Deque<Integer> due = IntStream.range(0, devices.size())
                .filter(index -> devices.get(index).result().isOpen())
                .boxed()
                .collect(Collectors.toCollection(ArrayDeque::new));
        int revocations = revocationCount();
        if (job.revokedAttester(site.state()).isPresent()) {
            return false;
        }
        BitSet changed = new BitSet();
        ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
        try {
            CompletionService<Visited> done = new ExecutorCompletionService<>(executor);
            long written = System.nanoTime();
            int inFlight = 0;
            while (true) {
                while (inFlight < MAX_CONCURRENT_DEVICES
                        && !due.isEmpty()
                        && shouldContinue(job)
                        && revocationCount() == revocations) {
                    int index = due.removeFirst();
                    Device device = devices.get(index);
                    StateQueries queries = StateQueries.of(site.state());
                    var _ = done.submit(() -> new Visited(index, steps.attemptRestore(queries, device)));
                    inFlight++;
                }
                if (inFlight == 0) {
                    writePages(job, devices, changed);
                    return due.isEmpty();
                }
                Future<Visited> next = done.poll(WRITE_INTERVAL_NANOS, TimeUnit.NANOSECONDS);
                if (next != null) {
                    inFlight--;
                    Visited visited = next.get();
                    devices.set(visited.index(), visited.device());
                    changed.set(visited.index() / GroupRestoreRecord.DEVICES_PER_PAGE);
                }
                if (System.nanoTime() - written >= WRITE_INTERVAL_NANOS) {
                    writePages(job, devices, changed);
                    written = System.nanoTime();
                }
            }
        } catch (ExecutionException e) {
            throw new IllegalStateException("A device of group restore " + job.id() + " cannot be tried", e.getCause());
        } finally {
            executor.shutdownNow();
        }
    }

    /** A change of this count ends a pass; the next round checks who was revoked. */
    private int revocationCount() {
        return site.state().resources(Resource.Type.REVOCATION).size();
    }

    /** Whether work is allowed and the job's resource is unchanged. Others change it only to cancel the job. */
    private boolean shouldContinue(GroupRestoreRecord job) {
        return mayWork()
                && job.state() == GroupState.RUNNING
                && site.state()
                        .resource(job.id())
                        .filter(stored -> stored.version() == job.version())
                        .isPresent();
    }

    private DeviceRestoreSteps.LoadedReference loadReference(ReferenceBackup reference) {
        try {
            return new DeviceRestoreSteps.LoadedReference(site.fetchPiece(reference.piece()), "");
        } catch (RemoteException | ApiException e) {
            return new DeviceRestoreSteps.LoadedReference(
                    null,
                    "The backup of "
                            + reference.client()
                            + " cannot be read: "
                            + AgentReportTruncator.truncateLine(e.getMessage()));
        }
    }

    private void writePages(GroupRestoreRecord job, List<Device> devices, BitSet pages) {
        pages.stream().forEach(page -> site.write(job.writePageCommand(page, devices)));
        pages.clear();
    }

    /**
     * Gives every device its final result, and removes the keys from the cluster state.
     *
     * @param untriedMessage the message for devices that were never tried
     */
    private void end(GroupRestoreRecord job, String untriedMessage) {
        if (!job.hasAllPages(site.state())) {
            job.deleteCommands(site.state()).forEach(site::write);
            return;
        }
        // This leader knows everything that was sent only if no other leader worked on the job.
        boolean resultsMayBeLost =
                !job.terms().dryRun() && job.progress().leaders() > (retrySchedules.containsKey(job.id()) ? 1 : 0);
        List<Device> before = job.devices(site.state());
        List<Device> devices = before.stream()
                .map(device -> withFinalResult(device, untriedMessage, resultsMayBeLost))
                .toList();
        BitSet changed = new BitSet();
        IntStream.range(0, devices.size())
                .filter(index -> !devices.get(index).equals(before.get(index)))
                .forEach(index -> changed.set(index / GroupRestoreRecord.DEVICES_PER_PAGE));
        writePages(job, devices, changed);
        GroupState state = job.state() != GroupState.RUNNING
                ? GroupState.CANCELLED
                : devices.stream().allMatch(device -> device.result().isGood())
                        ? GroupState.COMPLETE
                        : GroupState.INCOMPLETE;
        site.write(job.updateCommand(
                new GroupRestoreRecord.Progress(state, job.progress().leaders(), Micros.now(clock))));
        retrySchedules.remove(job.id());
        auditOutcome(reload(job).toView(site.state(), false));
        GroupRestoreRecord.all(site.state()).stream()
                .filter(old -> old.state().hasEnded()
                        && old.terms().dryRun() == job.terms().dryRun())
                .skip(MAX_ENDED_JOBS)
                .forEach(old -> old.deleteCommands(site.state()).forEach(site::write));
    }

    private static Device withFinalResult(Device device, String untriedMessage, boolean resultsMayBeLost) {
        String why = device.message().isEmpty() ? untriedMessage : device.message();
        Device last = !device.result().isOpen()
                ? device
                : resultsMayBeLost
                        ? device.withResult(DeviceResult.UNKNOWN, why)
                        : device.result() != DeviceResult.WAITING
                                ? device
                                : device.withResult(
                                        device.tries() == 0 ? DeviceResult.SKIPPED : DeviceResult.FAILED, why);
        return last.withoutPads();
    }

    private void auditOutcome(GroupRestore job) {
        String detail =
                "%s %s is %s: %s".formatted(job.dryRun() ? "dry run" : "job", job.id(), job.state(), job.summary());
        LOG.info("Group restore to {}: {}", LogSanitizer.of(job.to()), detail);
        audit.note(new Deed(
                job.by(),
                "end group restore",
                job.to(),
                job.state() == GroupState.COMPLETE ? Deed.Result.DONE : Deed.Result.FAILED,
                detail));
    }
}
