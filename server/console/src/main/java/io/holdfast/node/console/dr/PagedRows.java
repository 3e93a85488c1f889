package io.holdfast.node.console.dr;

import com.google.common.primitives.Ints;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.web.page.PageLinks;
import java.util.List;
import java.util.Objects;

/**
 * One page of fifty rows of a list. Where they begin is in the address, under the id of their section.
 *
 * @param before how many are left out above
 * @param all how many there are
 * @param next the address of those below; after the last, of the first
 */
public record PagedRows<T>(List<T> shown, int before, int all, String next) {
    private static final int MOST = 50;

    /** Those that the address asks for. */
    public static <T> PagedRows<T> of(ConsoleRequest visit, String section, List<T> all) {
        int wanted = Objects.requireNonNullElse(Ints.tryParse(visit.field(section)), 0);
        int from = wanted < 0 || wanted >= all.size() ? 0 : wanted;
        int to = Math.min(all.size(), from + MOST);
        return new PagedRows<>(
                all.subList(from, to),
                from,
                all.size(),
                PageLinks.to(
                                visit.request().getPath(),
                                "show",
                                visit.field("show"),
                                section,
                                to < all.size() ? to : null)
                        + "#"
                        + section);
    }
}
