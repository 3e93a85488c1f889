package io.holdfast.node.console.setup;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.cli.forms.FilledCommandForm;
import io.holdfast.node.console.CommandRun;
import io.holdfast.node.console.CommandRunner;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.console.actions.CommandForm;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.WalSource;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A new client's progress towards its first backup.
 *
 * @param agents the agent at the local site, and that of the stand-in at DR if there is one
 * @param ready whether the agent at the active site has joined
 * @param backup the newest backup job; null before the first
 * @param jobsError why the client's jobs are unknown; otherwise empty
 */
public record ClientOnboardingProgress(
        String name,
        List<String> sources,
        List<Agent> agents,
        boolean ready,
        @Nullable JobView backup,
        String unknown) {
    /**
     * The enrolment state of one agent.
     *
     * @param joinCommand null once used, and for all users but the one who just added the client
     */
    public record Agent(String site, String host, boolean joined, @Nullable Line line) {}

    /** A join command, as {@code client add --json} prints it. */
    public record Line(String invitation, String line, String until) {
        public Moment end() {
            return Moment.of(ChronoUnit.MICROS.between(Instant.EPOCH, Instant.parse(until)));
        }
    }

    /** The output of {@code client add --json}. */
    record Added(Lines result) {}

    record Lines(List<Line> join) {}

    /** The model of the form that adds the client. */
    public record Form(CommandForm form, @Nullable ApiException error) {}

    /**
     * Returns the client's agents. One has joined, and is listening, once the cluster state has its key and no longer its
     * invitation. Pure.
     */
    static List<Agent> agents(Resource resource, List<String> invitations, List<Line> lines) {
        ClientResource client = ClientResource.of(resource);
        List<Agent> agents = new ArrayList<>();
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            String invitation = "client/" + client.name() + "/" + site.word();
            boolean joined =
                    AgentPublicKey.of(resource, site).isPresent()
                            && !invitations.contains(invitation);
            Line line =
                    lines.stream()
                            .filter(l -> !joined && l.invitation().equals(invitation))
                            .findFirst()
                            .orElse(null);
            (site == Site.DR ? client.drAddress() : Optional.of(client.address()))
                    .ifPresent(at -> agents.add(new Agent(site.word(), at.host(), joined, line)));
        }
        return agents;
    }

    public boolean isRunning() {
        return backup != null && backup.state() == JobView.State.OPEN;
    }

    /** Whether the newest backup has completed. */
    public boolean isBackedUp() {
        return backup != null
                && (backup.state() == JobView.State.COMPLETE
                        || backup.state() == JobView.State.COMPLETE_WITH_WARNINGS);
    }

    public String title() {
        if (backup != null && isBackedUp()) {
            return name
                    + " is backed up"
                    + (backup.state() == JobView.State.COMPLETE ? "" : ", with warnings");
        }
        if (!ready) {
            return name + " waits for its agent";
        }
        if (isRunning()) {
            return name + " is being backed up";
        }
        return backup == null
                ? "The agent of " + name + " has joined"
                : "The backup of " + name + " did not complete";
    }

    static HttpResponse<?> show(ConsoleRequest visit, CommandRunner commands) {
        String name = visit.field("client");
        if (name.isEmpty()) {
            return visit.page(
                    "setup/add", new Form(CommandForm.of(visit, offer(visit), Map.of()), null));
        }
        Resource client = client(visit, name);
        List<Agent> agents =
                agents(
                        client,
                        CommandForm.resources(visit, "invitation").stream()
                                .map(ResourceView::name)
                                .toList(),
                        lines(commands.of(visit.person().caller()), name));
        JobView backup = null;
        String unknown = "";
        try {
            backup =
                    visit
                            .recent(
                                    "first jobs " + name,
                                    Duration.ofSeconds(1),
                                    api -> api.jobs(new Requests.JobFilter(name, null, 20)))
                            .value()
                            .stream()
                            .filter(job ->
                                    job.jobKind().writesBackup()
                                            && !WalSource.LEVEL.equals(job.level()))
                            .max(Comparator.comparingLong(job -> job.started().micros()))
                            .orElse(null);
        } catch (ApiException e) {
            unknown = String.valueOf(e.getMessage());
        }
        boolean ready =
                agents.stream()
                        .anyMatch(a -> a.joined() && a.site().equals(visit.status().activeSite()));
        return visit.page(
                "setup/client",
                new ClientOnboardingProgress(
                        name, ClientResource.of(client).sources(), agents, ready, backup, unknown));
    }

    static Resource client(ConsoleRequest visit, String name) {
        return visit.api().resources("client").stream()
                .filter(r -> r.name().equals(name))
                .findFirst()
                .orElseThrow(() ->
                        new ApiException(
                                ApiException.Kind.NOT_FOUND,
                                "There is no client " + name + ".",
                                "See Clients."))
                .toResource();
    }

    /** Returns the join commands of the user's latest run that added or enrolled the client; empty unless that run printed JSON. */
    static List<Line> lines(List<CommandRun> runs, String name) {
        return runs.stream()
                .filter(run ->
                        run.state() == CommandRun.State.DONE
                                && run.offer().commandName().matches("client (add|enrol)")
                                && name.equals(run.values().get("0")))
                .findFirst()
                .filter(run -> run.result().startsWith("{"))
                .map(run -> run.json(Added.class).result().join())
                .orElse(List.of());
    }

    static HttpResponse<?> add(ConsoleRequest visit, CommandRunner commands) {
        CommandFormSpec command = offer(visit);
        FilledCommandForm invocation =
                new FilledCommandForm(command, CommandForm.changed(command, visit::field));
        try {
            var _ = commands.json(visit, invocation, "", Added.class);
            return visit.go(PageLinks.to("/start/client", "client", invocation.values().get("0")));
        } catch (ApiException e) {
            return visit.page(
                    "setup/add", new Form(CommandForm.of(visit, command, invocation.values()), e));
        }
    }

    static HttpResponse<?> backUp(ConsoleRequest visit, CommandRunner commands) {
        String name = visit.field("client");
        String back = PageLinks.to("/start/client", "client", name);
        CommandRun run =
                commands.run(
                        visit,
                        FilledCommandForm.of("backup", Map.of("0", name, "no-wait", "true")),
                        "",
                        false);
        return visit.go(
                run.await(Duration.ofSeconds(30)) == CommandRun.State.DONE
                        ? back
                        : run.address(back));
    }

    private static CommandFormSpec offer(ConsoleRequest visit) {
        CommandFormSpec command = CommandFormSpec.find("client add").orElseThrow();
        CommandRunner.require(visit, command);
        return command;
    }
}
