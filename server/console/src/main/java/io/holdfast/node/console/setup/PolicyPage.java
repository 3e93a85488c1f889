package io.holdfast.node.console.setup;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.console.CommandRun;
import io.holdfast.node.console.CommandRunner;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.console.actions.CommandForm;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Retention;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The model of the policy list and editor.
 *
 * @param draft null if there is no policy
 * @param retention the draft's retention fields
 * @param error why the save command was not started
 */
public record PolicyPage(
        PolicySummaries all,
        @Nullable PolicyDraft draft,
        RetentionFields keep,
        @Nullable ApiException error) {
    private static final String RETENTION = "retention";

    static PolicyPage of(ConsoleRequest visit) {
        // Not from the cache, so that a policy that was just added or saved is shown as it is.
        List<ResourceView> policies =
                visit.api().resources("policy").stream()
                        .sorted(Comparator.comparing(ResourceView::name))
                        .toList();
        PolicySummaries all =
                PolicySummaries.of(
                        type ->
                                type.equals("policy")
                                        ? policies
                                        : CommandForm.resources(visit, type),
                        backups(visit));
        String named = visit.field("policy");
        Optional<PolicySummaries.Policy> chosen =
                all.policies().stream()
                        .filter(p -> named.isEmpty() || p.name().equals(named))
                        .findFirst();
        if (chosen.isEmpty() && !named.isEmpty()) {
            throw new ApiException(
                    ApiException.Kind.NOT_FOUND,
                    "There is no policy " + named + ".",
                    "See Policies.");
        }
        if (chosen.isEmpty()) {
            return new PolicyPage(all, null, RetentionFields.of(Retention.FOREVER), null);
        }
        ResourceView stored =
                policies.stream()
                        .filter(r -> r.name().equals(chosen.get().name()))
                        .findFirst()
                        .orElseThrow();
        Optional<RetentionFields> sent = RetentionFields.sent(visit::field);
        RetentionFields keep =
                sent.orElseGet(() ->
                        RetentionFields.of(PolicyResource.of(stored.toResource()).retention()));
        String rule =
                sent.isPresent() && keep.problem().isEmpty()
                        ? keep.rule().toString()
                        : visit.field(CommandForm.WAS + RETENTION);
        Map<String, String> changes =
                CommandForm.changed(
                        CommandFormSpec.find("policy set").orElseThrow(),
                        key -> key.equals(RETENTION) ? rule : visit.field(key));
        changes.keySet().retainAll(PolicyDraft.KEYS);
        PolicyDraft draft =
                PolicyDraft.of(
                        stored,
                        chosen.get().clients(),
                        changes,
                        LocalDate.ofInstant(visit.now(), ZoneOffset.UTC),
                        asked -> forecast(visit, asked));
        return new PolicyPage(
                all, keep.problem().isEmpty() ? draft : draft.refused(keep.problem()), keep, null);
    }

    private static ForecastView forecast(ConsoleRequest visit, Requests.Changes changes) {
        CommandRunner.require(visit, CommandFormSpec.find("policy set").orElseThrow());
        return visit.api().forecast(changes);
    }

    private static List<ClientView> backups(ConsoleRequest visit) {
        try {
            return visit.recent("clients", Duration.ofSeconds(5), NodeApi::clients).value();
        } catch (ApiException _) {
            return List.of(); // each target is then shown as not known
        }
    }

    /** Saves the draft. If backups would expire, the command stops, and its own page asks for confirmation. */
    static HttpResponse<?> save(ConsoleRequest visit, CommandRunner commands) {
        boolean trying = !visit.field("try").isEmpty();
        if (!trying) {
            CommandRunner.require(visit, CommandFormSpec.find("policy set").orElseThrow());
        }
        PolicyPage page = of(visit);
        PolicyDraft draft = page.draft();
        if (trying || draft == null || !draft.wrong().isEmpty()) {
            return visit.page("setup/policies", page);
        }
        String back = PageLinks.to("/policies", "policy", draft.name());
        if (draft.changes().isEmpty()) {
            return visit.done(back, "Nothing to change");
        }
        try {
            CommandRun run = commands.run(visit, draft.command(), "", false);
            if (run.await(Duration.ofSeconds(10)) != CommandRun.State.DONE) {
                return visit.go(run.address(back));
            }
            return visit.done(
                    back,
                    run.result().contains("\nSaved. " + Level.UNPROTECTED)
                            ? "Saved, at the active site only"
                            : "Saved");
        } catch (ApiException e) {
            return visit.page("setup/policies", new PolicyPage(page.all(), draft, page.keep(), e));
        }
    }
}
