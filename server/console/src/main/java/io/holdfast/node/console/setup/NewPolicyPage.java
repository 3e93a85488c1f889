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
public record NewPolicyPage(String name, RetentionFields keep, @Nullable ApiException error) {
    private static final String COMMAND = "policy add";
    private static final Retention USUAL = Retention.of(Duration.ofDays(35));

    static NewPolicyPage of(ConsoleRequest visit) {
        CommandRunner.require(visit, CommandFormSpec.find(COMMAND).orElseThrow());
        return new NewPolicyPage(
                visit.field("name").strip(),
                RetentionFields.sent(visit::field).orElseGet(() -> RetentionFields.of(USUAL)),
                null);
    }

    static HttpResponse<?> add(ConsoleRequest visit, CommandRunner commands) {
        NewPolicyPage page = of(visit);
        if (!page.keep.problem().isEmpty()) {
            return visit.page("setup/newPolicy", page);
        }
        try {
            Map<String, String> values =
                    Map.of("0", page.name, "retention", page.keep.rule().toString());
            CommandRun run = commands.run(visit, FilledCommandForm.of(COMMAND, values), "", true);
            var _ = run.json(Object.class);
            return visit.done(
                    PageLinks.to("/policies", "policy", page.name),
                    "Added. Give it to a group to use it");
        } catch (ApiException e) {
            return visit.page("setup/newPolicy", new NewPolicyPage(page.name, page.keep, e));
        }
    }
}
