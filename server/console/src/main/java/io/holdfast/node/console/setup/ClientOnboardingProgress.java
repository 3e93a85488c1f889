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
import io.holdfast.node.init.Invitation;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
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
        String jobsError) {
    /**
     * The enrolment state of one agent.
     *
     * @param joinCommand null once used, and for all users but the one who just added the client
     */
    public record Agent(
            String site,
            String host,
            boolean joined,
            @Nullable Line joinCommand) {}

    /** A join command, as {@code client add --json} prints it. */
    public record Line(String invitation, String line, String until) {
        public Moment expiry() {
            return Moment.at(Instant.parse(until));
        }
    }

    /** The output of {@code client add --json}. */
    record Added(Lines result) {}

    record Lines(List<Line> join) {}

    /** The model of the form that adds the client. */
    public record Form(CommandForm form, @Nullable ApiException error) {}

    /**
     * Returns the client's agents. One has joined, and is listening, once the cluster state has its key and no longer its
     * invitation. A later enrolment by folder leaves the invitation, but voids it. Pure.
     */
    static List<Agent> agents(Resource resource, List<ResourceView> invitations, List<Line> joinCommands) {
        ClientResource client = ClientResource.of(resource);
        List<Agent> agents = new ArrayList<>();
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            String invitation = "client/" + client.name() + "/" + site.word();
            boolean joined = AgentPublicKey.of(resource, site)
                    .filter(key -> invitations.stream()
                            .filter(open -> open.name().equals(invitation))
                            .allMatch(open -> key.since()
                                    .isAfter(Invitation.of(open.toResource()).since())))
                    .isPresent();
            Line line = joinCommands.stream()
                    .filter(l -> !joined && l.invitation().equals(invitation))
                    .findFirst()
                    .orElse(null);
            (site == Site.DR ? client.drAddress() : Optional.of(client.address()))
                    .ifPresent(at -> agents.add(new Agent(site.word(), at.host(), joined, line)));
        }
        return agents;
    }

    public boolean isBackupRunning() {
        return backup != null && backup.state() == JobView.State.OPEN;
    }

    /** Whether the newest backup has completed. */
    public boolean isBackedUp() {
        return backup != null
                && (backup.state() == JobView.State.COMPLETE || backup.state() == JobView.State.COMPLETE_WITH_WARNINGS);
    }

    public String title() {
        if (backup != null && isBackedUp()) {
            return name + " is backed up" + (backup.state() == JobView.State.COMPLETE ? "" : ", with warnings");
        }
        if (!ready) {
            return name + " waits for its agent";
        }
        if (isBackupRunning()) {
            return name + " is being backed up";
        }
        return backup == null ? "The agent of " + name + " has joined" : "The backup of " + name + " did not complete";
    }

    static HttpResponse<?> show(ConsoleRequest request, CommandRunner commandRunner) {
        String name = request.field("client");
        if (name.isEmpty()) {
            return request.render("setup/add", new Form(CommandForm.of(request, requireSpec(request), Map.of()), null));
        }
        Resource client = requireClient(request, name);
        List<Agent> agents = agents(
                client,
                CommandForm.resources(request, "invitation"),
                joinCommands(commandRunner.runsOf(request.user().caller()), name));
        JobView backup = null;
        String jobsError = "";
        try {
            backup = request
                    .cached(
                            "first jobs " + name,
                            Duration.ofSeconds(1),
                            api -> api.jobs(new Requests.JobFilter(name, null, 20)))
                    .stream()
                    .filter(job -> job.jobKind().writesBackup() && !Continuous.LEVEL.equals(job.level()))
                    .max(Comparator.comparingLong(job -> job.started().micros()))
                    .orElse(null);
        } catch (ApiException e) {
            jobsError = String.valueOf(e.getMessage());
        }
        boolean ready = agents.stream()
                .anyMatch(a -> a.joined() && a.site().equals(request.status().activeSite()));
        return request.render(
                "setup/client",
                new ClientOnboardingProgress(
                        name, ClientResource.of(client).sources(), agents, ready, backup, jobsError));
    }

    static Resource requireClient(ConsoleRequest request, String name) {
        return request.api().resources("client").stream()
                .filter(r -> r.name().equals(name))
                .findFirst()
                .orElseThrow(() -> ApiException.notFound("There is no client " + name + ".", "See Clients."))
                .toResource();
    }

    /** Returns the join commands of the user's latest run that added or enrolled the client; empty unless that run printed JSON. */
    static List<Line> joinCommands(List<CommandRun> runs, String name) {
        return runs.stream()
                .filter(run -> run.state() == CommandRun.State.DONE
                        && run.spec().commandName().matches("client (add|enrol)")
                        && name.equals(run.formValues().get("0")))
                .findFirst()
                .filter(run -> run.stdout().startsWith("{"))
                .map(run -> run.parseJson(Added.class).result().join())
                .orElse(List.of());
    }

    static HttpResponse<?> addClient(ConsoleRequest request, CommandRunner commandRunner) {
        CommandFormSpec command = requireSpec(request);
        FilledCommandForm invocation =
                new FilledCommandForm(command, CommandForm.changedValues(command, request::field));
        try {
            var _ = commandRunner.runForJson(request, invocation, "", Added.class);
            return request.redirect(
                    PageLinks.to("/start/client", "client", invocation.values().get("0")));
        } catch (ApiException e) {
            return request.render("setup/add", new Form(CommandForm.of(request, command, invocation.values()), e));
        }
    }

    static HttpResponse<?> backUp(ConsoleRequest request, CommandRunner commandRunner) {
        String name = request.field("client");
        String back = PageLinks.to("/start/client", "client", name);
        CommandRun run = commandRunner.run(
                request, FilledCommandForm.of("backup", Map.of("0", name, "no-wait", "true")), "", false);
        return request.redirect(run.await(Duration.ofSeconds(30)) == CommandRun.State.DONE ? back : run.url(back));
    }

    private static CommandFormSpec requireSpec(ConsoleRequest request) {
        CommandFormSpec command = CommandFormSpec.find("client add").orElseThrow();
        CommandRunner.requirePermission(request, command);
        return command;
    }
}
