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
        PolicySummaries summaries,
        @Nullable PolicyDraft draft,
        RetentionFields retention,
        @Nullable ApiException error) {
    private static final String RETENTION_KEY = "retention";

    static PolicyPage of(ConsoleRequest request) {
        // Not from the cache, so that a policy that was just added or saved is shown as it is.
        List<ResourceView> policies = request.api().resources("policy").stream()
                .sorted(Comparator.comparing(ResourceView::name))
                .toList();
        PolicySummaries summaries = PolicySummaries.of(
                type -> type.equals("policy") ? policies : CommandForm.resources(request, type),
                clientStatuses(request));
        String named = request.field("policy");
        Optional<PolicySummaries.Policy> chosen = summaries.policies().stream()
                .filter(p -> named.isEmpty() || p.name().equals(named))
                .findFirst();
        if (chosen.isEmpty() && !named.isEmpty()) {
            throw ApiException.notFound("There is no policy " + named + ".", "See Policies.");
        }
        if (chosen.isEmpty()) {
            return new PolicyPage(summaries, null, RetentionFields.of(Retention.FOREVER), null);
        }
        ResourceView stored = policies.stream()
                .filter(r -> r.name().equals(chosen.get().name()))
                .findFirst()
                .orElseThrow();
        Optional<RetentionFields> sent = RetentionFields.fromForm(request::field);
        RetentionFields retention = sent.orElseGet(
                () -> RetentionFields.of(PolicyResource.of(stored.toResource()).retention()));
        String rule = sent.isPresent() && retention.validationError().isEmpty()
                ? retention.toRetention().toString()
                : request.field(CommandForm.ORIGINAL_PREFIX + RETENTION_KEY);
        Map<String, String> changes = CommandForm.changedValues(
                CommandFormSpec.find("policy set").orElseThrow(),
                key -> key.equals(RETENTION_KEY) ? rule : request.field(key));
        changes.keySet().retainAll(PolicyDraft.FIELD_KEYS);
        PolicyDraft draft = PolicyDraft.of(
                stored,
                chosen.get().clients(),
                changes,
                LocalDate.ofInstant(request.now(), ZoneOffset.UTC),
                asked -> forecast(request, asked));
        return new PolicyPage(
                summaries,
                retention.validationError().isEmpty() ? draft : draft.withError(retention.validationError()),
                retention,
                null);
    }

    private static ForecastView forecast(ConsoleRequest request, Requests.Changes changes) {
        CommandRunner.requirePermission(
                request, CommandFormSpec.find("policy set").orElseThrow());
        return request.api().forecast(changes);
    }

    private static List<ClientView> clientStatuses(ConsoleRequest request) {
        try {
            return request.cached("clients", Duration.ofSeconds(5), NodeApi::clients);
        } catch (ApiException _) {
            return List.of(); // each target is then shown as not known
        }
    }

    /** Saves the draft. If backups would expire, the command stops, and its own page asks for confirmation. */
    static HttpResponse<?> save(ConsoleRequest request, CommandRunner commandRunner) {
        boolean preview = !request.field("try").isEmpty();
        if (!preview) {
            CommandRunner.requirePermission(
                    request, CommandFormSpec.find("policy set").orElseThrow());
        }
        PolicyPage page = of(request);
        PolicyDraft draft = page.draft();
        if (preview || draft == null || !draft.error().isEmpty()) {
            return request.render("setup/policies", page);
        }
        String back = PageLinks.to("/policies", "policy", draft.name());
        if (draft.changes().isEmpty()) {
            return request.redirectWithToast(back, "Nothing to change");
        }
        try {
            CommandRun run = commandRunner.run(request, draft.saveCommand(), "", false);
            if (run.await(Duration.ofSeconds(10)) != CommandRun.State.DONE) {
                return request.redirect(run.url(back));
            }
            return request.redirectWithToast(
                    back,
                    run.stdout().contains("\nSaved. " + Level.UNPROTECTED)
                            ? "Saved, at the active site only"
                            : "Saved");
        } catch (ApiException e) {
            return request.render("setup/policies", new PolicyPage(page.summaries(), draft, page.retention(), e));
        }
    }
}
