package io.holdfast.node.console.setup;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.cli.forms.FilledCommandForm;
import io.holdfast.node.console.CommandRun;
import io.holdfast.node.console.CommandRunner;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Retention;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The form for a new policy: its name and its retention. The editor has the rest. */
public record NewPolicyPage(
        String name, RetentionFields retention, @Nullable ApiException error) {
    private static final String COMMAND = "policy add";
    private static final Retention DEFAULT_RETENTION = Retention.of(Duration.ofDays(35));

    static NewPolicyPage of(ConsoleRequest request) {
        CommandRunner.requirePermission(request, CommandFormSpec.find(COMMAND).orElseThrow());
        return new NewPolicyPage(
                request.field("name").strip(),
                RetentionFields.fromForm(request::field).orElseGet(() -> RetentionFields.of(DEFAULT_RETENTION)),
                null);
    }

    static HttpResponse<?> add(ConsoleRequest request, CommandRunner commandRunner) {
        NewPolicyPage page = of(request);
        if (!page.retention.validationError().isEmpty()) {
            return request.render("setup/newPolicy", page);
        }
        try {
            Map<String, String> values = Map.of(
                    "0", page.name, "retention", page.retention.toRetention().toString());
            CommandRun run = commandRunner.run(request, FilledCommandForm.of(COMMAND, values), "", true);
            var _ = run.parseJson(Object.class);
            return request.redirectWithToast(
                    PageLinks.to("/policies", "policy", page.name), "Added. Give it to a group to use it");
        } catch (ApiException e) {
            return request.render("setup/newPolicy", new NewPolicyPage(page.name, page.retention, e));
        }
    }
}
