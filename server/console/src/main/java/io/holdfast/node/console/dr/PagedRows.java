package io.holdfast.node.console.dr;

import com.google.common.primitives.Ints;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.web.page.PageLinks;
import java.util.List;
import java.util.Objects;

/**
 * One page of fifty rows of a list. The offset is a URL parameter named after the list's section.
 *
 * @param nextLink the URL of the next page; on the last page, that of the first
 */
public record PagedRows<T>(List<T> rows, int offset, int total, String nextLink) {
    private static final int PAGE_SIZE = 50;

    /** Returns the page of rows that the URL selects. */
    public static <T> PagedRows<T> of(ConsoleRequest request, String section, List<T> all) {
        int wanted = Objects.requireNonNullElse(Ints.tryParse(request.field(section)), 0);
        int from = wanted < 0 || wanted >= all.size() ? 0 : wanted;
        int to = Math.min(all.size(), from + PAGE_SIZE);
        return new PagedRows<>(
                all.subList(from, to),
                from,
                all.size(),
                PageLinks.to(
                                request.httpRequest().getPath(),
                                "show",
                                request.field("show"),
                                section,
                                to < all.size() ? to : null)
                        + "#"
                        + section);
    }
}
