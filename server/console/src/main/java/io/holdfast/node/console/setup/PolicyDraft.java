package io.holdfast.node.console.setup;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.forms.FilledCommandForm;
import io.holdfast.node.console.actions.CommandForm;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.ResourceFields;
import io.holdfast.standard.TimeSpan;
import io.holdfast.web.page.PageFormat;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A policy being edited, with the impact of saving it.
 *
 * @param originalValues the stored values, by form field key
 * @param changes the values that the user changed
 * @param calendar null while the draft is invalid
 * @param error why the draft cannot be saved; otherwise empty
 * @param expiringBackups how many existing backups would expire, by the leader's forecast; -1 if unknown
 * @param impactMessages descriptions of that expiry and of other consequences
 */
public record PolicyDraft(
        String name,
        long clients,
        Map<String, String> was,
        Map<String, String> changes,
        @Nullable RetentionCalendar map,
        String wrong,
        long expiring,
        List<String> says) {
    public static final List<String> KEYS = List.of("rpo", "green-at", "retention");

    private static final int MOST_SAID = 5;

    /** Builds a draft. Pure, except for the forecast, which is requested only if the policy has changed. */
    static PolicyDraft of(
            ResourceView stored,
            long clients,
            Map<String, String> changes,
            LocalDate today,
            Function<Requests.Changes, ForecastView> leader) {
        Map<String, String> was = CommandForm.present(EditableResourceType.POLICY, stored);
        ResourceView wanted = stored;
        for (var field : EditableResourceType.POLICY.fields()) {
            String value = changes.get(field.option().substring(2));
            if (value != null) {
                wanted =
                        value.isEmpty()
                                ? wanted.without(field.key())
                                : wanted.with(field.key(), value);
            }
        }
        PolicyResource before = PolicyResource.of(stored.toResource());
        RetentionCalendar map = null;
        Verdict verdict;
        try {
            PolicyResource after = PolicyResource.of(wanted.toResource());
            map = RetentionCalendar.of(before.retention(), after.retention(), today);
            verdict =
                    after.equals(before)
                            ? Verdict.SAME
                            : Verdict.ask(
                                    leader,
                                    ResourceView.of(
                                            ResourceFields.canonical(wanted.toResource()),
                                            wanted.version()));
        } catch (FormatException e) {
            verdict = Verdict.refused("Expected " + e.expected() + ".");
        }
        return new PolicyDraft(
                stored.name(),
                clients,
                was,
                changes,
                map,
                verdict.wrong(),
                verdict.expiring(),
                verdict.says());
    }

    /** The impact of saving the draft. */
    private record Verdict(String wrong, long expiring, List<String> says) {
        static final Verdict SAME =
                new Verdict("", 0, List.of("The same as now: nothing expires by saving this."));

        static Verdict refused(String why) {
            return new Verdict(why, 0, List.of());
        }

        static Verdict ask(Function<Requests.Changes, ForecastView> leader, ResourceView wanted) {
            try {
                return of(leader.apply(new Requests.Changes(List.of(wanted), List.of())));
            } catch (ApiException e) {
                return e.isForbidden()
                        ? refused(String.valueOf(e.getMessage()))
                        : new Verdict(
                                "",
                                -1,
                                List.of(
                                        "It is not known how many backups would expire. "
                                                + e.getMessage()));
            }
        }

        private static Verdict of(ForecastView forecast) {
            long expiring = forecast.ending().stream().mapToLong(ForecastView.Ending::pieces).sum();
            List<String> says = new ArrayList<>();
            says.add(
                    expiring == 0
                            ? "Saving this expires no existing backup within two weeks."
                            : PageFormat.count(expiring, "backup")
                                    + " of "
                                    + PageFormat.count(forecast.ending().size(), "client")
                                    + " would expire within two weeks if you save this.");
            forecast.weaker().stream().limit(MOST_SAID).forEach(says::add);
            if (forecast.weaker().size() > MOST_SAID) {
                says.add(
                        "And "
                                + PageFormat.count(forecast.weaker().size() - MOST_SAID)
                                + " more of that kind.");
            }
            return new Verdict(
                    forecast.refused().stream()
                            .map(ForecastView.Refusal::message)
                            .collect(Collectors.joining(" ")),
                    expiring,
                    says);
        }
    }

    /** Returns a copy that cannot be saved, because its retention fields are invalid. */
    PolicyDraft refused(String why) {
        return new PolicyDraft(name, clients, was, changes, null, why, 0, List.of());
    }

    public String value(String key) {
        return changes.getOrDefault(key, was.getOrDefault(key, ""));
    }

    /** Returns the common RPOs and the policy's own, in input format, shortest first. */
    public List<String> rpos() {
        return Stream.of("15m", "1h", "4h", "6h", "12h", "1d", was.getOrDefault("rpo", ""))
                .filter(rpo -> !rpo.isEmpty())
                .distinct()
                .sorted(Comparator.comparing(TimeSpan::parse))
                .toList();
    }

    public FilledCommandForm command() {
        Map<String, String> values =
                new HashMap<>(
                        changes.isEmpty() ? Map.of("retention", value("retention")) : changes);
        values.put("0", name);
        return FilledCommandForm.of("policy set", values);
    }

    public String button() {
        if (expiring > 0) {
            return "Save, and let " + PageFormat.count(expiring, "backup") + " expire…";
        }
        return clients == 0 ? "Save" : "Save for " + PageFormat.count(clients, "client");
    }
}
