package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for alerts. Alerts themselves are resources. */
public interface AlertApi {
    /** Has every node send a test by an alert, for each may be the one that is left to tell. */
    @Route(value = "POST /alerts/tests", patience = Route.Patience.LONG)
    List<AlertTried> testAlert(AlertTrial trial);

    /**
     * What is to be tested.
     *
     * @param alert its name
     */
    record AlertTrial(String alert) {}

    /**
     * What became of one node's test.
     *
     * @param alert its name
     * @param node its id
     * @param problem why it is not known to have arrived; absent when the server or program has taken it
     */
    record AlertTried(String alert, String node, @Nullable String problem) {}
}
