package io.holdfast.portal;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.Outcomes;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.console.Pages;
import io.holdfast.node.console.backups.Strip;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What an auditor asks for: verdicts, and the report. */
@Pages
public class EvidencePages {
    /** The periods of a report, in days. More than a year is for one system at a time. */
    public static final List<Integer> PERIODS = List.of(30, 90, 365, 1826);

    /** One system, and the verdicts on it, newest first. */
    public record Evidence(
            OwnerApi.Owned system, HistoryView.Client history, List<OwnerApi.Verdict> verdicts) {}

    /**
     * A report.
     *
     * @param systems all that could be chosen
     * @param chosen the id of one of them; empty for all
     * @param verdicts of one system all, else the newest of each
     */
    public record Report(
            List<OwnerApi.Owned> systems,
            String chosen,
            int days,
            HistoryView history,
            List<OwnerApi.Verdict> verdicts) {
        /** Those that it is about. */
        public List<OwnerApi.Owned> shown() {
            return systems.stream().filter(system -> historyOf(system) != null).toList();
        }

        /** How one of them stands. */
        public HistoryView.@Nullable Client historyOf(OwnerApi.Owned system) {
            return history.clients().stream()
                    .filter(c -> c.id().equals(system.id()))
                    .findFirst()
                    .orElse(null);
        }

        /** One line for each day of UTC. */
        String csv() {
            return history.days().stream()
                    .map(day -> {
                        Outcomes o = day.outcomes();
                        return LongStream.of(
                                        o.good(),
                                        o.atBoth(),
                                        o.warned(),
                                        o.failed(),
                                        o.missed(),
                                        o.cancelled(),
                                        o.storedBytes())
                                .mapToObj(Long::toString)
                                .collect(Collectors.joining(",", day.date() + ",", "\r\n"));
                    })
                    .collect(
                            Collectors.joining(
                                    "",
                                    "day,good,at_both_sites,with_warnings,failed,missed,cancelled,stored_bytes\r\n",
                                    ""));
        }
    }

    @Get("/tests")
    HttpResponse<?> tests(Stay stay) {
        return stay.page("tests", stay.api().systems());
    }

    @Get("/systems/{id}")
    HttpResponse<?> evidence(Stay stay, UUID id) {
        OwnerApi.Owned system = stay.system(id);
        HistoryView history = stay.api().history(new HistoryApi.Period(id.toString(), Strip.DAYS));
        return stay.page(
                "evidence",
                new Evidence(
                        system, history.clients().getFirst(), stay.api().verdicts(id.toString())));
    }

    @Get("/systems/{id}/evidence.json")
    HttpResponse<?> export(Stay stay, UUID id) {
        return Stay.download(
                stay.system(id).name() + "-evidence.json",
                "application/json",
                ApiJson.pretty(stay.api().verdicts(id.toString())) + "\n");
    }

    private static Report report(Stay stay) {
        String chosen = stay.field("system");
        int days = stay.number("days", 365);
        HistoryView history =
                stay.api().history(new HistoryApi.Period(chosen.isEmpty() ? null : chosen, days));
        if (history.unknown() != null) {
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "The cluster cannot read its history at the moment.",
                    "Try again later, or tell the backup team.");
        }
        List<OwnerApi.Owned> systems = stay.api().systems();
        return new Report(
                systems,
                chosen,
                days,
                history,
                chosen.isEmpty()
                        ? systems.stream()
                                .flatMap(system -> Stream.ofNullable(system.verdict()))
                                .toList()
                        : stay.api().verdicts(chosen));
    }

    @Get("/report")
    HttpResponse<?> show(Stay stay) {
        return stay.page("report", report(stay));
    }

    @Get("/report.csv")
    HttpResponse<?> csv(Stay stay) {
        return Stay.download(
                "backups-" + stay.today().toLocalDate() + ".csv", "text/csv", report(stay).csv());
    }
}
