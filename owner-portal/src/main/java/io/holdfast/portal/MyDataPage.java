package io.holdfast.portal;

import io.holdfast.node.api.Counts;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.JobSearchApi.Row;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.web.model.DailyStatusChart;
import io.holdfast.web.page.PageFormat;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The model of the portal's home page, with one card per system. Pure after construction.
 *
 * @param cards those that need attention first, then by name
 * @param jobs the jobs that this page's cards refer to
 * @param offset how many cards are on earlier pages
 */
public record MyDataPage(List<Card> cards, Map<UUID, Row> jobs, int offset) {
    public static final int PAGE_SIZE = 50;

    /** The card of one system. */
    public record Card(OwnerApi.Owned system, HistoryView.Client history) {
        /** Summarizes the daily outcomes, without the days on which no backup was due. */
        public String dailySummary() {
            String days = history.strip();
            return days.matches("n*") ? "" : DailyStatusChart.label(days).replaceAll(", \\d+ none planned", "");
        }

        /** Whether the system is in use, and has a backup problem, no backup at all, or a rejected test. */
        public boolean needsAttention() {
            return !system.retired()
                    && (history.newest() == null
                            || history.trouble() != null
                            || system.certification() == OwnerApi.Certification.NOT_CERTIFIED);
        }
    }

    /** Returns a card for each system, by name. */
    static List<Card> fetchCards(NodeApi api) {
        Map<UUID, HistoryView.Client> histories =
                api.history(new HistoryApi.Period(null, DailyStatusChart.DAYS)).clients().stream()
                        .collect(Collectors.toMap(HistoryView.Client::id, c -> c));

        return api.systems().stream()
                .flatMap(system ->
                        Stream.ofNullable(histories.get(system.id())).map(history -> new Card(system, history)))
                .toList();
    }

    static MyDataPage fetch(NodeApi api, int offset) {
        List<Card> cards = fetchCards(api).stream()
                .sorted(Comparator.comparing(card -> !card.needsAttention()))
                .toList();
        Map<UUID, Row> jobs = new HashMap<>();
        for (Card card : new MyDataPage(cards, Map.of(), offset).currentPage()) {
            Stream.concat(
                            card.system().running().stream(),
                            Stream.ofNullable(card.system().troubled()))
                    .forEach(id -> jobs.put(id, api.jobCourse(id).job()));
        }
        return new MyDataPage(cards, jobs, offset);
    }

    public List<Card> currentPage() {
        return cards.stream().skip(offset).limit(PAGE_SIZE).toList();
    }

    /** Returns the systems whose handover awaits the owner's answer, as many as one request can acknowledge. */
    public List<OwnerApi.Owned> pendingHandovers() {
        return cards.stream()
                .map(Card::system)
                .filter(system -> system.handover() != null && system.handover().declinedBy() == null)
                .limit(OwnerApi.Acknowledgement.MOST)
                .toList();
    }

    private List<Card> activeCards() {
        return cards.stream().filter(card -> !card.system().retired()).toList();
    }

    public String title() {
        long troubled = cards.stream().filter(Card::needsAttention).count();
        if (cards.isEmpty()) {
            return "No systems are assigned to you yet";
        }
        if (troubled > 0) {
            return cards.size() == 1
                    ? cards.getFirst().system().name() + " needs attention"
                    : "%s of your %s systems %s attention"
                            .formatted(troubled, cards.size(), troubled == 1 ? "needs" : "need");
        }
        if (activeCards().isEmpty()) {
            return "Your systems are no longer backed up";
        }
        return activeCards().stream()
                        .allMatch(card ->
                                card.history().atBoth() && card.history().silentSite() == null)
                ? "Your data is protected"
                : "Your data is backed up, not all of it at two sites";
    }

    public String subtitle() {
        if (cards.isEmpty()) {
            return "The backup team assigns systems to owners. Tell them which are yours.";
        }
        long restorable =
                cards.stream().filter(card -> card.history().newest() != null).count();
        long open = activeCards().stream()
                .filter(card -> card.history().newest() != null)
                .filter(card -> card.system().certification() != OwnerApi.Certification.CERTIFIED)
                .count();
        return "%s of %s can be restored.%s"
                .formatted(
                        restorable,
                        PageFormat.count(cards.size(), "system"),
                        open == 0 ? "" : " " + Counts.of(open, "is", "are") + " not certified yet.");
    }
}
