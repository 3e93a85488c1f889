package io.holdfast.node.console.dr;

import io.holdfast.node.api.StatusView.Member;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.web.model.SiteStatusSummary;
import io.holdfast.web.page.PageFormat;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * The model of the Cluster page. Pure.
 *
 * @param members sorted by site: local, DR, witness
 * @param problems filtered to those about nodes and sites
 */
public record ClusterPage(SiteStatusSummary sites, List<Member> members, List<Need> problems) {
    private static final List<String> SITE_ORDER = List.of("local", "dr", "witness");

    public ClusterPage {
        members = members.stream()
                .sorted(Comparator.comparingInt((Member m) -> SITE_ORDER.indexOf(m.site()))
                        .thenComparing(Member::node))
                .toList();
        problems = problems.stream()
                .filter(n -> n.subject().startsWith("node") || n.subject().startsWith("site"))
                .toList();
    }

    public PageHeadline headline() {
        List<String> unreachable =
                members.stream().filter(m -> !m.reachable()).map(Member::node).toList();
        String title = switch (unreachable.size()) {
            case 0 ->
                (members.size() == 1
                                ? "The one node answers"
                                : members.size() == 2 ? "Both nodes answer" : "All " + members.size() + " nodes answer")
                        + (!sites.hasLeader()
                                ? ", but there is no leader"
                                : problems.isEmpty() ? "" : ", but there are problems");
            case 1 -> "Node " + unreachable.getFirst() + " does not answer";
            default -> unreachable.size() + " of " + members.size() + " nodes do not answer";
        };
        long versions = members.stream()
                .map(Member::version)
                .filter(Objects::nonNull)
                .distinct()
                .count();
        return new PageHeadline(
                title,
                "%s is %s.%s"
                        .formatted(
                                SiteStatusSummary.capitalizedName(sites.active()),
                                sites.statusLabel(sites.active()),
                                versions > 1
                                        ? " The nodes run %s of Holdfast."
                                                .formatted(PageFormat.count(versions, "version"))
                                        : ""));
    }

    public String roleLabel(Member member) {
        boolean led = sites.hasLeader() && member.site().equals(sites.active().site());
        return switch (member.role()) {
            case "ACTIVE", "AWAIT_CONFIRM" -> !led ? "waits" : member.leader() ? "leads" : "follows";
            case "STANDBY" -> "stands by";
            case "DRAINING" -> "hands over";
            case "SEALING", "PROMOTING" -> "takes over";
            case "FENCED", "RECONCILING" -> "fenced";
            case "WITNESS" -> "votes";
            case "BOOT" -> "starts";
            default -> "no answer";
        };
    }

    public String badgeTone(Member member) {
        return switch (roleLabel(member)) {
            case "leads" -> "live";
            case "follows", "stands by", "votes" -> "good";
            case "no answer" -> "bad";
            default -> "warn";
        };
    }
}
