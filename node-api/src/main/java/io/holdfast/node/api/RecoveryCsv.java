package io.holdfast.node.api;

import static io.holdfast.node.api.AdminReportCsv.line;
import static io.holdfast.node.api.AdminReportCsv.quote;

import java.math.BigDecimal;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A {@link RecoveryHistory} as CSV. What is unknown is empty. Pure. */
final class RecoveryCsv {
    private static final String EVENTS_HEADER =
            "id,started,kind,plan,site,by,result,seconds,last_contact,client,source,fate,data_as_of,"
                    + "lost_seconds,lost_at_most,rpo_seconds,rpo,took_seconds,rto_seconds,rto\n";
    private static final int SOURCE_COLUMNS = 11;
    private static final String RPO_HEADER = "date,rpo_seconds,shipped_wal,clients,missed,worst_seconds,worst_client\n";

    private RecoveryCsv() {}

    /** A row for each source of each event, or one for an event without sources. */
    static String events(RecoveryHistory history) {
        return history.events().stream()
                .flatMap(event -> event.sources().isEmpty()
                        ? Stream.of(cells(event) + ",".repeat(SOURCE_COLUMNS) + "\n")
                        : event.sources().stream().map(source -> cells(event) + "," + row(source)))
                .collect(Collectors.joining("", EVENTS_HEADER, ""));
    }

    private static String cells(RecoveryEvent event) {
        return line(
                        event.id(),
                        event.started(),
                        RecoveryText.word(event.kind()),
                        quote(Objects.requireNonNullElse(event.plan(), "")),
                        event.site(),
                        quote(event.by()),
                        RecoveryText.result(event),
                        number(event.seconds()),
                        event.lastContact())
                .stripTrailing();
    }

    private static String row(RecoveryEvent.Source source) {
        Measure lost = source.lost();
        Measure took = source.took();
        return line(
                quote(source.client()),
                quote(source.source()),
                RecoveryText.word(source.fate()),
                source.asOf(),
                lost == null ? null : number(lost.seconds()),
                lost == null ? null : lost.atMost(),
                against(lost),
                took == null ? null : number(took.seconds()),
                against(took));
    }

    private static String against(@Nullable Measure measure) {
        return measure == null
                ? ","
                : Objects.toString(measure.targetSeconds(), "") + "," + RecoveryText.word(measure.verdict());
    }

    /** A row for each day and target. */
    static String rpo(RecoveryHistory history) {
        return history.rpoDays().stream()
                .flatMap(day -> day.targets().stream()
                        .map(target -> line(
                                day.date(),
                                target.targetSeconds(),
                                target.wal(),
                                target.clients(),
                                target.missed(),
                                number(target.worstSeconds()),
                                quote(target.worstClient()))))
                .collect(Collectors.joining("", RPO_HEADER, ""));
    }

    private static String number(@Nullable Double seconds) {
        return seconds == null
                ? ""
                : BigDecimal.valueOf(seconds).stripTrailingZeros().toPlainString();
    }
}
