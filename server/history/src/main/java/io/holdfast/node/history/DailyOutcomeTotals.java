package io.holdfast.node.history;

import io.holdfast.catalog.proto.v1.HistorySum;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.Outcomes;
import io.holdfast.node.state.StateQueries;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;

/** Sums the daily backup outcomes of some clients. Uses one character per client and day. Not thread-safe. */
final class DailyOutcomeTotals {
    private static final int DAYS_PER_WEEK = 7;

    private final long today;
    private final Outcomes[] days;
    private final Map<String, Line> totalsByClient = new HashMap<>();

    /** The sums of one client. */
    static final class Line {
        final char[] outcomeLetters;
        Outcomes last24h = Outcomes.NONE;
        Outcomes last7d = Outcomes.NONE;
        Outcomes total = Outcomes.NONE;

        private Line(int days) {
            outcomeLetters = "n".repeat(days).toCharArray();
        }
    }

    DailyOutcomeTotals(List<StateQueries.Client> clients, long today, int days) {
        this.today = today;
        this.days = new Outcomes[days];
        Arrays.fill(this.days, Outcomes.NONE);
        clients.forEach(client -> totalsByClient.put(client.id().toString(), new Line(days)));
    }

    /** Returns the first epoch day for which sums are needed. */
    long firstDay() {
        return today + 1 - Math.max(DAYS_PER_WEEK, days.length);
    }

    void addDay(HistorySum sum) {
        Line line = totalsByClient.get(sum.getClient());
        long age = today - sum.getDay();
        if (line == null || age < 0) {
            return;
        }
        Outcomes outcomes = outcomes(sum);
        if (age < DAYS_PER_WEEK) {
            line.last7d = line.last7d.plus(outcomes);
        }
        if (age < days.length) {
            int place = days.length - 1 - (int) age;
            line.total = line.total.plus(outcomes);
            line.outcomeLetters[place] = outcomes.letter();
            days[place] = days[place].plus(outcomes);
        }
    }

    void addLast24h(HistorySum sum) {
        Line line = totalsByClient.get(sum.getClient());
        if (line != null) {
            line.last24h = outcomes(sum);
        }
    }

    Line forClient(UUID client) {
        return Objects.requireNonNull(totalsByClient.get(client.toString()));
    }

    List<HistoryView.Day> days() {
        return IntStream.range(0, days.length)
                .mapToObj(i -> new HistoryView.Day(
                        LocalDate.ofEpochDay(today + 1 - days.length + i).toString(), days[i]))
                .toList();
    }

    private static Outcomes outcomes(HistorySum sum) {
        return new Outcomes(
                sum.getGood(),
                sum.getAtBoth(),
                sum.getWarned(),
                sum.getFailed(),
                sum.getMissed(),
                sum.getCancelled(),
                sum.getStoredBytes());
    }
}
