package io.holdfast.node.console.dr;

import io.holdfast.node.api.StatusView.CatalogState;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.web.page.PageFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The model of the Catalogs page. Pure.
 *
 * @param problems filtered to those about catalogs
 */
public record CatalogsPage(List<CatalogState> catalogs, List<Need> problems) {
    public CatalogsPage {
        problems = problems.stream()
                .filter(n -> n.subject().startsWith("catalog")
                        || List.of("catalog", "row-set-aside").contains(n.kind()))
                .toList();
    }

    public PageHeadline headline() {
        String explanation =
                "A catalog lists what was backed up, when, and where it is stored. It holds no file names.";
        if (catalogs.isEmpty()) {
            return new PageHeadline("This node knows of no catalog", explanation);
        }
        List<String> unreachable = catalogs.stream()
                .filter(c -> !c.reachable())
                .map(c -> c.name() + " at " + c.site())
                .toList();
        if (!unreachable.isEmpty()) {
            return new PageHeadline(
                    "No answer from catalog " + FailoverChecklists.summarizeNames(unreachable),
                    "Start the node that serves it. It then fetches what it has missed.");
        }
        if (!problems.isEmpty()) {
            return new PageHeadline("The catalogs answer, but need attention", explanation);
        }
        // Several catalogs of local may have one database at DR.
        Map<String, Long> bySite = catalogs.stream()
                .collect(Collectors.toMap(CatalogState::endpoint, c -> c, (first, _) -> first))
                .values()
                .stream()
                .collect(Collectors.groupingBy(CatalogState::site, Collectors.summingLong(CatalogState::pieces)));
        long local = bySite.getOrDefault("local", 0L);
        Long dr = bySite.get("dr");
        return new PageHeadline(
                "The catalogs list "
                        + PageFormat.count(local, "backup")
                        + (dr == null
                                ? ", at local only"
                                : dr == local ? " at each site" : " at local, and " + PageFormat.count(dr) + " at DR"),
                explanation);
    }
}
