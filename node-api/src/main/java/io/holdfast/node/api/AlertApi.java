package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for alerts. Alerts themselves are resources. */
public interface AlertApi {
    /** Sends a test alert from every node, since any node may be the last one able to send. */
    @Route(value = "POST /alerts/tests", patience = Route.Patience.LONG)
    List<AlertTried> testAlert(AlertTrial trial);

    /**
     * A request to test an alert.
     *
     * @param alert its name
     */
    record AlertTrial(String alert) {}

    /**
     * The result of one node's test.
     *
     * @param alert its name
     * @param node its id
     * @param problem why delivery was not confirmed; absent if the server or program accepted the alert
     */
    record AlertTried(String alert, String node, @Nullable String problem) {}
}
