package io.holdfast.node.console.admin;

import io.holdfast.node.api.AlertApi;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.console.ActionItem;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.AlertTimes;
import io.holdfast.standard.Resource;
import io.holdfast.web.page.PageFormat;
import java.util.List;
import java.util.Optional;

/**
 * The model of the Alerts page: open problems and their recipients.
 *
 * @param channels empty if the user may not see them
 */
public record AlertsPage(List<Need> problems, List<ActionItem> notes, Optional<List<Channel>> channels) {
    /**
     * A configured alert.
     *
     * @param scope which problems and reports it sends
     * @param problem why delivery may fail; otherwise empty
     */
    public record Channel(String name, String destination, String scope, String problem) {}

    static AlertsPage of(List<Need> problems, List<ActionItem> notes, Optional<List<ResourceView>> alerts) {
        return new AlertsPage(
                problems,
                notes,
                alerts.map(all -> all.stream()
                        .map(a -> toChannel(a.toResource(), problems))
                        .toList()));
    }

    private static Channel toChannel(Resource resource, List<Need> problems) {
        AlertResource alert = AlertResource.of(resource);
        String destination = switch (alert.via()) {
            case MAIL ->
                "Mail to " + String.join(", ", alert.mail().orElseThrow().to());
            case PROGRAM -> "Program " + alert.program().orElseThrow();
            case SLACK -> "Slack";
            case TEAMS -> "Teams";
            case WEBHOOK -> "A webhook";
        };
        return new Channel(
                alert.name(),
                destination,
                (alert.severity() == AlertResource.Severity.CRITICAL ? "Critical problems" : "Everything")
                        + alert.owner().map(o -> ", of the clients of " + o).orElse("")
                        + alert.group().map(g -> ", of group " + g).orElse("")
                        + AlertTimes.of(resource)
                                .report()
                                .map(r -> "; a " + AlertResource.word(r) + " report")
                                .orElse(""),
                problems.stream()
                        .filter(n -> n.kind().equals("alert-fails")
                                && n.subject().startsWith("alert " + alert.name() + " at node "))
                        .map(Need::what)
                        .findFirst()
                        .orElse(""));
    }

    public String title() {
        boolean noChannels = channels.filter(List::isEmpty).isPresent();
        return problems.isEmpty()
                ? (notes.isEmpty()
                                ? "Nothing needs attention"
                                : Counts.of(notes.size(), "note needs", "notes need") + " a look")
                        + (noChannels ? ", but nobody would be notified" : "")
                : Counts.of(problems.size(), "thing needs", "things need")
                        + " attention"
                        + (noChannels ? ", and nobody is notified" : "");
    }

    public static String testSummary(List<AlertApi.AlertTried> results) {
        long failed = results.stream().filter(t -> t.problem() != null).count();
        return failed == 0
                ? "Every node has sent the test"
                : "%s of %s could not send the test".formatted(failed, PageFormat.count(results.size(), "node"));
    }
}
