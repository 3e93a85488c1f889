package io.holdfast.node.cli.monitoring;

import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.Outcomes;
import io.holdfast.node.api.StoreForecast;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.DurationConverter;
import io.holdfast.node.cli.support.ExitCode;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shows backup outcomes by client or by day, and the capacity forecast. */
@Command(
        name = "history",
        description = "Show job results and storage use by client and day, or a capacity forecast.",
        footer = {
            "",
            "Example: holdfast history",
            "         holdfast history --client db1 --days 365",
            "         holdfast history --stores"
        })
public final class HistoryCommand extends ApiCommand {
    private static final int RECENT_DAYS_SHOWN = 28;

    @Option(names = "--client", paramLabel = "CLIENT", description = "Show this client day by day.")
    private @Nullable String client;

    @Option(
            names = "--days",
            converter = DurationConverter.Days.class,
            paramLabel = "N",
            defaultValue = "28",
            description = "Number of days (UTC), including today. Default: ${DEFAULT-VALUE}.")
    private int days;

    @Option(names = "--stores", description = "Forecast when each store will be full.")
    private boolean forecastStores;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (forecastStores) {
            if (client != null) {
                throw CliException.usage("--stores and --client cannot be combined.", "Give --stores or --client.");
            }
            List<StoreForecast> all = cluster.read(api -> api.storeForecasts());
            CliFormat.Table table = new CliFormat.Table("SITE", "STORE", ">USED", ">FREE", "FORECAST");
            all.forEach(s -> table.row(
                    s.site(),
                    s.endpoint(),
                    CliFormat.bytes(s.usedBytes()),
                    CliFormat.bytes(s.freeBytes()),
                    s.sentence()));
            output.result(all, table.toString());
            return ExitCode.DONE;
        }
        HistoryView history = cluster.read(api -> api.history(new HistoryApi.Period(client, days)));
        if (history.unknown() != null) {
            throw CliException.failed(history.unknown() + ".", "See: holdfast status");
        }
        output.result(
                history,
                history.clients().isEmpty()
                        ? "No clients yet."
                        : (client == null ? formatByClient(history) : formatByDay(history)) + summary(history.total()));
        return ExitCode.DONE;
    }

    private String summary(Outcomes all) {
        return "Of %s backups in %d days, %s were good (%s), %s of them at both sites."
                .formatted(
                        CliFormat.count(all.due()),
                        days,
                        CliFormat.count(all.good()),
                        all.percent(),
                        CliFormat.count(all.atBoth()));
    }

    private static String formatByClient(HistoryView history) {
        CliFormat.Table table = table("CLIENT", ">SIZE", ">POINTS", "LAST DAYS");
        for (HistoryView.Client c : history.clients()) {
            String strip = c.strip().substring(Math.max(0, c.strip().length() - RECENT_DAYS_SHOWN));
            table.row(cells(
                    c.name(),
                    c.total(),
                    CliFormat.bytes(c.sizeBytes()),
                    CliFormat.count(c.points()),
                    strip.replace('b', '#')
                            .replace('l', '+')
                            .replace('f', 'F')
                            .replace('m', 'M')
                            .replace('n', '.')));
        }
        return table + "Best result per day: # at both sites, + at one, F failed, M missed, . none was due\n";
    }

    private static String formatByDay(HistoryView history) {
        CliFormat.Table table = table("DAY (UTC)", ">AT BOTH", ">WARNED");
        history.days().stream()
                .dropWhile(day -> day.outcomes().due() == 0)
                .forEach(day -> table.row(cells(
                        day.date(),
                        day.outcomes(),
                        CliFormat.count(day.outcomes().atBoth()),
                        CliFormat.count(day.outcomes().warned()))));
        return table.toString();
    }

    private static CliFormat.Table table(String first, String... more) {
        return new CliFormat.Table(Stream.concat(
                        Stream.of(first, ">GOOD", ">FAILED", ">MISSED", ">CANCELLED", ">SUCCESS", ">STORED"),
                        Stream.of(more))
                .toArray(String[]::new));
    }

    private static String[] cells(String first, Outcomes o, String... more) {
        return Stream.concat(
                        Stream.of(
                                first,
                                CliFormat.count(o.good()),
                                CliFormat.count(o.failed()),
                                CliFormat.count(o.missed()),
                                CliFormat.count(o.cancelled()),
                                o.percent(),
                                CliFormat.bytes(o.storedBytes())),
                        Stream.of(more))
                .toArray(String[]::new);
    }
}
