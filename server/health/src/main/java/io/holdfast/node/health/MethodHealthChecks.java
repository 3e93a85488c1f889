package io.holdfast.node.health;

import io.holdfast.node.api.MethodApi.Check;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.standard.Letters;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The {@link HealthChecks} for methods and hooks that do not reach agents. Pure. */
public final class MethodHealthChecks {
    private static final int MAX_NAMED_CLIENTS = 5;

    private MethodHealthChecks() {}

    /** Returns one fact per method, however many agents lack it. */
    public static Stream<Fact> facts(List<Check> failures) {
        return byName(failures).map(checks -> notPushed("Method", checks, "holdfast method show "));
    }

    /** Returns one fact per hook, however many agents lack it. */
    public static Stream<Fact> hookFacts(List<Check> failures) {
        return byName(failures).map(checks -> notPushed("Hook", checks, "holdfast hook list "));
    }

    private static Stream<List<Check>> byName(List<Check> failures) {
        return failures.stream()
                .collect(Collectors.groupingBy(Check::method, TreeMap::new, Collectors.toList()))
                .values()
                .stream();
    }

    /** A method or hook that cannot be pushed to some agents of a site, with the result for each. */
    private static Fact notPushed(String kind, List<Check> checks, String command) {
        Check first = checks.getFirst();
        int more = checks.size() - MAX_NAMED_CLIENTS;
        boolean alike = checks.stream().map(Check::problem).distinct().count() == 1;
        return Fact.stated(
                "not-pushed",
                Letters.lower(kind) + " " + first.method() + " at site " + first.site(),
                "%s %s cannot be delivered to %s %s%s at site %s%s: %s"
                        .formatted(
                                kind,
                                first.method(),
                                checks.size() > 1 ? "clients" : "client",
                                checks.stream()
                                        .limit(MAX_NAMED_CLIENTS)
                                        .map(Check::client)
                                        .collect(Collectors.joining(", ")),
                                more > 0 ? " and " + more + " more" : "",
                                first.site(),
                                alike ? "" : ", for several reasons. For " + first.client(),
                                first.problem()),
                command + first.method());
    }
}
