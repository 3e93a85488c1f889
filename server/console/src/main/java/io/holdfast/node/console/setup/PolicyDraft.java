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
        long clientCount,
        Map<String, String> originalValues,
        Map<String, String> changes,
        @Nullable RetentionCalendar calendar,
        String error,
        long expiringBackups,
        List<String> impactMessages) {
    public static final List<String> FIELD_KEYS = List.of("rpo", "green-at", "retention");

    private static final int MAX_WARNINGS = 5;

    /** Builds a draft. Pure, except for the forecast, which is requested only if the policy has changed. */
    static PolicyDraft of(
            ResourceView stored,
            long clientCount,
            Map<String, String> changes,
            LocalDate today,
            Function<Requests.Changes, ForecastView> forecaster) {
        Map<String, String> originalValues = CommandForm.currentValues(EditableResourceType.POLICY, stored);
        ResourceView wanted = stored;
        for (var field : EditableResourceType.POLICY.fields()) {
            String value = changes.get(field.optionName().substring(2));
            if (value != null) {
                wanted = value.isEmpty() ? wanted.without(field.key()) : wanted.with(field.key(), value);
            }
        }
        PolicyResource before = PolicyResource.of(stored.toResource());
        RetentionCalendar calendar = null;
        Verdict verdict;
        try {
            PolicyResource after = PolicyResource.of(wanted.toResource());
            calendar = RetentionCalendar.of(before.retention(), after.retention(), today);
            verdict = after.equals(before)
                    ? Verdict.UNCHANGED
                    : Verdict.fromForecaster(
                            forecaster,
                            ResourceView.of(ResourceFields.canonical(wanted.toResource()), wanted.version()));
        } catch (FormatException e) {
            verdict = Verdict.refused("Expected " + e.expected() + ".");
        }
        return new PolicyDraft(
                stored.name(),
                clientCount,
                originalValues,
                changes,
                calendar,
                verdict.error(),
                verdict.expiringBackups(),
                verdict.impactMessages());
    }

    /** The impact of saving the draft. */
    private record Verdict(String error, long expiringBackups, List<String> impactMessages) {
        static final Verdict UNCHANGED =
                new Verdict("", 0, List.of("The same as now: nothing expires by saving this."));

        static Verdict refused(String reason) {
            return new Verdict(reason, 0, List.of());
        }

        static Verdict fromForecaster(Function<Requests.Changes, ForecastView> forecaster, ResourceView wanted) {
            try {
                return of(forecaster.apply(new Requests.Changes(List.of(wanted), List.of())));
            } catch (ApiException e) {
                return e.isForbidden()
                        ? refused(String.valueOf(e.getMessage()))
                        : new Verdict(
                                "", -1, List.of("It is not known how many backups would expire. " + e.getMessage()));
            }
        }

        private static Verdict of(ForecastView forecast) {
            long expiringBackups = forecast.ending().stream()
                    .mapToLong(ForecastView.Ending::pieces)
                    .sum();
            List<String> impactMessages = new ArrayList<>();
            impactMessages.add(
                    expiringBackups == 0
                            ? "Saving this expires no existing backup within two weeks."
                            : PageFormat.count(expiringBackups, "backup")
                                    + " of "
                                    + PageFormat.count(forecast.ending().size(), "client")
                                    + " would expire within two weeks if you save this.");
            forecast.weaker().stream().limit(MAX_WARNINGS).forEach(impactMessages::add);
            if (forecast.weaker().size() > MAX_WARNINGS) {
                impactMessages.add(
                        "And " + PageFormat.count(forecast.weaker().size() - MAX_WARNINGS) + " more of that kind.");
            }
            return new Verdict(
                    forecast.refused().stream()
                            .map(ForecastView.Refusal::message)
                            .collect(Collectors.joining(" ")),
                    expiringBackups,
                    impactMessages);
        }
    }

    /** Returns a copy that cannot be saved, because its retention fields are invalid. */
    PolicyDraft withError(String reason) {
        return new PolicyDraft(name, clientCount, originalValues, changes, null, reason, 0, List.of());
    }

    public String fieldValue(String key) {
        return changes.getOrDefault(key, originalValues.getOrDefault(key, ""));
    }

    /** Returns the common RPOs and the policy's own, in input format, shortest first. */
    public List<String> rpoChoices() {
        return Stream.of("15m", "1h", "4h", "6h", "12h", "1d", originalValues.getOrDefault("rpo", ""))
                .filter(rpo -> !rpo.isEmpty())
                .distinct()
                .sorted(Comparator.comparing(TimeSpan::parse))
                .toList();
    }

    public FilledCommandForm saveCommand() {
        Map<String, String> values =
                new HashMap<>(changes.isEmpty() ? Map.of("retention", fieldValue("retention")) : changes);
        values.put("0", name);
        return FilledCommandForm.of("policy set", values);
    }

    public String saveButtonLabel() {
        if (expiringBackups > 0) {
            return "Save, and let " + PageFormat.count(expiringBackups, "backup") + " expire…";
        }
        return clientCount == 0 ? "Save" : "Save for " + PageFormat.count(clientCount, "client");
    }
}
