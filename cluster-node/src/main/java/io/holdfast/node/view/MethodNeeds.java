package io.holdfast.node.view;

import io.holdfast.node.api.MethodApi.Check;
import io.holdfast.node.api.StatusView.Need;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The rule of {@link Needs} about methods that do not reach agents. Pure. */
public final class MethodNeeds {
    private MethodNeeds() {}

    /** One for each method, however many agents of the site lack it. */
    public static Stream<Needs.Fact> facts(List<Check> failures) {
        return failures.stream()
                .collect(Collectors.groupingBy(Check::method, TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(checks -> new Needs.Fact.NotPushed(checks.getFirst(), checks.size()));
    }

    static Need notPushed(Needs.Fact.NotPushed f) {
        Check first = f.first();
        return new Need(
                "not-pushed",
                "method " + first.method() + " at site " + first.site(),
                "Method %s cannot be brought to client %s%s at site %s: %s"
                        .formatted(
                                first.method(),
                                first.client(),
                                f.agents() > 1 ? " and " + (f.agents() - 1) + " more" : "",
                                first.site(),
                                first.problem()),
                "holdfast method show " + first.method());
    }
}
