package io.holdfast.node.cli.monitoring;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.RecoveryEvent;
import io.holdfast.node.api.RecoveryHistory;
import io.holdfast.node.api.RecoveryText;
import io.holdfast.node.api.RpoDay;
import io.holdfast.node.cli.support.CliFormat;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/** Formats the report's tables of tests and recoveries, and of the RPO by day. Pure. */
final class RecoveryTables {
    private static final DateTimeFormatter TIME_FORMAT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private RecoveryTables() {}

    /** Each table that has rows, after an empty line. */
    static String of(RecoveryHistory history) {
        return (history.events().isEmpty() ? "" : "\n\n" + events(history))
                + (history.rpoDays().isEmpty() ? "" : "\n\n" + days(history.rpoDays()));
    }

    private static String events(RecoveryHistory history) {
        var table = new CliFormat.Table("STARTED (UTC)", "WHAT", "RESULT", ">DATA LOST", "RPO", ">TOOK", "RTO");
        List<String> notes = new ArrayList<>();
        for (RecoveryEvent event : history.events()) {
            table.row(
                    time(event.started()),
                    RecoveryText.title(event),
                    RecoveryText.result(event),
                    RecoveryText.loss(event),
                    RecoveryText.against(event.losses()),
                    RecoveryText.duration(event.seconds()),
                    RecoveryText.against(event.times()));
            List<RecoveryEvent.Source> sources = RecoveryText.listedSources(history, event);
            for (RecoveryEvent.Source source : sources) {
                table.row(
                        "",
                        "  " + source.client() + ":" + source.source(),
                        RecoveryText.withoutMoment(source)
                                .orElseGet(() -> "as of " + time(Objects.requireNonNull(source.asOf()))),
                        RecoveryText.time(source.lost()),
                        RecoveryText.against(RecoveryText.listOf(source.lost())),
                        RecoveryText.time(source.took()),
                        RecoveryText.against(RecoveryText.listOf(source.took())));
            }
            RecoveryText.notes(event, sources.size()).forEach(note -> notes.add(note(event, note)));
            event.findings().stream().limit(1).forEach(finding -> notes.add(note(event, finding)));
        }
        return (table + String.join("\n", notes)).stripTrailing();
    }

    private static String note(RecoveryEvent event, String text) {
        return time(event.started()) + ", " + RecoveryText.word(event.kind()) + ": " + text;
    }

    private static String days(List<RpoDay> days) {
        var table = new CliFormat.Table("DAY (UTC)", "RPO", ">ACHIEVED", ">CLIENTS", ">MISSED", "WORST CLIENT");
        for (RpoDay day : days) {
            day.targets()
                    .forEach(target -> table.row(
                            day.date(),
                            RecoveryText.target(target),
                            RecoveryText.duration(target.worstSeconds()),
                            CliFormat.count(target.clients()),
                            target.targetSeconds() == null ? "-" : CliFormat.count(target.missed()),
                            target.worstClient()));
        }
        return table.toString().stripTrailing();
    }

    private static String time(Moment at) {
        return TIME_FORMAT.format(at.toInstant());
    }
}
