package io.holdfast.node.jobs;

import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.DiscoverReply;
import io.holdfast.agent.proto.v1.DiscoverRequest;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.GuestApi.GuestState;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.MergedCatalogReader;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DatabaseNames;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourcePattern;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Replaces the {@link SourcePattern} in a backup's input with the guests that its agent finds. This is committed before the order
 * is sent, so the backup's header, its catalog row and all their readers have the guests as if the client had listed them.
 *
 * <p>If no guest is found, or not all can be taken, the pattern stays beside them. The agent fails that source, so the backup is
 * incomplete. Blocks; thread-safe.
 */
public record GuestDiscovery(RaftClusterStateStore stateStore, NodeRpcClients rpcClients)
        implements JobRunner.Preparation {
    /** The param of the output of a job whose pattern has stayed. A new leader must not change an order that may be running. */
    private static final String SEARCHED_PARAM = "searched";

    /** Longer than an agent waits for a libvirt that hangs. */
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** Bounds what a compromised agent can add to the cluster state. */
    private static final int MAX_REMEMBERED = 1_000;

    private static final int MAX_ATTEMPTS = 10;

    /** Leaves room for a longer address at the other site. */
    private static final int MAX_INPUT_CHARS = Identifier.MAX_CHARS - 300;

    @Override
    public void prepare(JobRecord job, Consumer<LogLine> log) throws RemoteException, InterruptedException {
        Optional<SourcePattern> pattern = SourcePattern.in(Source.several(job.input()));
        if (pattern.isEmpty() || job.output().param(SEARCHED_PARAM).isPresent()) {
            return;
        }
        DiscoverReply reply = ask(job, pattern.get());
        Plan plan = record(job, pattern.get(), reply);
        stateStore.submitWhileLeading(new StateCommand.JobAmended(plan.job()), UUID.randomUUID());
        plan.problems().forEach(problem -> log.accept(warning(problem)));
        plan.guests().vanishedMessage().ifPresent(message -> log.accept(warning(message)));
        JobRecord amended = stateStore.state().job(job.id()).orElseThrow();
        if (amended.state() != JobState.OPEN) {
            return;
        }
        if (!amended.job().equals(plan.job())) {
            throw notRecorded();
        }
        // A guest that is new on this machine has no data on the other one.
        if (!JobMachine.isOnOtherMachine(amended)) {
            new MachineConfirmer(stateStore, rpcClients).confirmUncontested(amended);
        }
    }

    private DiscoverReply ask(JobRecord job, SourcePattern pattern) throws RemoteException {
        try {
            return rpcClients
                    .agent(JobPlanner.agentOf(stateStore.queries(), job), job.client(), TIMEOUT)
                    .discover(DiscoverRequest.newBuilder()
                            .setContext(rpcClients.context())
                            .setMethod(pattern.source().method())
                            .build());
        } catch (StatusRuntimeException e) {
            RemoteException error = AgentReportTruncator.wrapError(e);
            if (error instanceof RemoteException.Refused) {
                // The order meets the same refusal, and the runner knows how far to trust it.
                return DiscoverReply.newBuilder()
                        .setProblem(String.valueOf(error.getMessage()))
                        .build();
            }
            throw error;
        }
    }

    /** Stores what has become of the guests. Plans again if an operator or another job has changed that meanwhile. */
    private Plan record(JobRecord job, SourcePattern pattern, DiscoverReply reply) throws InterruptedException {
        for (int i = 0; i < MAX_ATTEMPTS; i++) {
            StateQueries queries = stateStore.queries();
            FoundGuests known = FoundGuests.of(queries.state(), JobPlanner.clientOf(queries, job), pattern);
            MachinesInService machines = MachinesInService.of(queries.state(), job.client());
            Plan plan = plan(job.job(), known, reply, machines, JobMachine.siteOf(job, queries));
            if (plan.guests().isStoredIn(queries.state())) {
                return plan;
            }
            for (String name : known.displacedIn(plan.guests())) {
                holdLastBackup(known, name);
            }
            stateStore.submitWhileLeading(plan.guests().toCommand(), UUID.randomUUID());
        }
        throw notRecorded();
    }

    /** Retention knows guests by name, so the backups of a namesake would displace those of a vanished guest. */
    private void holdLastBackup(FoundGuests known, String name) throws InterruptedException {
        StateQueries queries = stateStore.queries();

        Optional<UUID> last = new MergedCatalogReader(rpcClients, queries, queries.activeSite())
                .history(known.client().id())
                .filter(row -> {
                    BackupFacts facts = BackupFactsReader.of(queries.state(), row.record());
                    return facts.sources().stream()
                            .filter(source -> known.pattern().nameIn(source).equals(Optional.of(name))
                                    && !facts.lacks().contains(source))
                            .anyMatch(source ->
                                    BackupQuery.UNDATED.containing(source).allows(facts));
                })
                .map(CatalogRow::piece)
                .findFirst();
        if (last.isPresent()) {
            stateStore.submitWhileLeading(
                    new StateCommand.HoldAdd(
                            StateQueries.idOf("hold on guest " + name + " in " + last.get()),
                            last,
                            Optional.empty(),
                            "system",
                            "has the vanished guest %s, whose name another guest may have taken".formatted(name)),
                    UUID.randomUUID());
        }
    }

    private static ApiException notRecorded() {
        return ApiException.refused("The guests that were found could not be recorded", "See the leader's log");
    }

    /** @param problems why the job may lack guests */
    record Plan(Job job, FoundGuests guests, List<String> problems) {}

    /**
     * Decides what a job backs up. A guest vanishes only from the machine that is in service for it: a stand-in lacks each guest
     * until it is restored, and plans must still know them. Pure.
     */
    static Plan plan(Job job, FoundGuests known, DiscoverReply reply, MachinesInService machines, Site machine) {
        SourcePattern pattern = known.pattern();
        List<String> problems = new ArrayList<>();
        List<String> found = reply.getNamesList().stream()
                .filter(pattern::includes)
                .distinct()
                .sorted()
                .toList();
        FoundGuests guests = known;
        if (!reply.getProblem().isEmpty()) {
            problems.add("The guests could not be listed: "
                    + AgentReportTruncator.truncateLine(LogSanitizer.of(reply.getProblem())));
        } else {
            guests = known.with(
                    known.names(GuestState.PRESENT).stream()
                            .filter(name -> !found.contains(name))
                            .filter(name -> machines.isInService(known.sourceOf(name), machine, Long.MAX_VALUE))
                            .toList(),
                    GuestState.VANISHED);
        }
        List<String> unusable =
                found.stream().filter(name -> !isUsable(pattern, name)).toList();
        if (!unusable.isEmpty()) {
            problems.add(leftOut(
                    unusable, "the name cannot be used in a source. Rename the guest, or leave it out with 'except'"));
        }

        // Known guests go first, so that a new one never displaces them.
        List<String> wanted = Stream.concat(
                        guests.names(GuestState.PRESENT).stream(),
                        found.stream().filter(name -> isUsable(pattern, name)))
                .distinct()
                .toList();
        int remembered =
                guests.statesByName().size() - guests.names(GuestState.RELEASED).size();
        List<String> taken = new ArrayList<>();
        for (String name : wanted) {
            taken.add(name);
            remembered += guests.statesByName().containsKey(name) ? 0 : 1;
            if (remembered > MAX_REMEMBERED || !fits(job, guests, taken)) {
                taken.removeLast();
                problems.add(leftOut(
                        wanted.subList(taken.size(), wanted.size()),
                        "a backup has at most %d sources, and a client %d guests that are not released. Divide them among clients with 'except'"
                                .formatted(ClientResource.MOST_SOURCES, MAX_REMEMBERED)));
                break;
            }
        }
        guests = guests.with(taken, GuestState.PRESENT).withIds(reply.getIdsMap());
        int excess = Math.max(0, guests.statesByName().size() - MAX_REMEMBERED);
        guests = guests.without(
                guests.names(GuestState.RELEASED).stream().limit(excess).toList());
        return new Plan(withGuests(job, guests, taken, found.isEmpty() || !problems.isEmpty()), guests, problems);
    }

    private static boolean isUsable(SourcePattern pattern, String name) {
        try {
            ClientResource.requireNamed(pattern.sourceOf(name), false);
            return !name.equals(SourcePattern.ANY_NAME)
                    && DatabaseNames.correction(pattern.source().method(), name).isEmpty();
        } catch (FormatException _) {
            return false;
        }
    }

    private static boolean fits(Job job, FoundGuests guests, List<String> names) {
        try {
            Identifier input = withGuests(job, guests, names, true).input();
            return Source.several(input).size() <= ClientResource.MOST_SOURCES
                    && input.toString().length() <= MAX_INPUT_CHARS;
        } catch (FormatException _) {
            return false; // too long for an identifier
        }
    }

    private static Job withGuests(Job job, FoundGuests guests, List<String> names, boolean keepPattern) {
        List<String> sources = new ArrayList<>(guests.replacePattern(Source.several(job.input()), names));
        if (!keepPattern) {
            return JobPlanner.withSources(job, sources);
        }
        sources.add(guests.pattern().toString());
        return JobPlanner.withOutputParam(JobPlanner.withSources(job, sources), SEARCHED_PARAM, "yes");
    }

    private static String leftOut(List<String> names, String reason) {
        return "%s not backed up (%s): %s"
                .formatted(
                        Counts.of(names.size(), "guest"),
                        LogSanitizer.of(String.join(", ", names), AgentReportTruncator.MAX_LINE_CHARS),
                        reason);
    }

    private static LogLine warning(String message) {
        return LogLine.newBuilder()
                .setLevel(LogLine.Level.WARNING)
                .setMessage(message)
                .build();
    }
}
