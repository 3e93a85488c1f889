package io.holdfast.node.service.backups;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Identifier.Param.KeyValue;
import io.holdfast.standard.Job;
import java.util.List;

/**
 * Checks the output identifier that a user has typed for a backup. Device, folder and catalog are the client's, because retention and
 * replication go by them: an output may leave them out, and must not contradict them. Pure.
 */
public final class OutputIdentifierCheck {
    private OutputIdentifierCheck() {}

    /** Refuses an output that matches neither the logical nor the physical form of the planned one. */
    public static void check(StateQueries queries, Client client, Job planned, Identifier typed) {
        Identifier logical = planned.output();
        String folder = queries.device(client).folder();
        if (!matches(typed, logical, folder) && !matches(typed, queries.toPhysical(logical), folder)) {
            Identifier meant = logical.withParams(comparableParams(logical));
            throw ApiException.refused(
                    "The backups of client %s go to %s, not to %s; nothing was started"
                            .formatted(client.name(), meant, typed),
                    "Name that one, or give the client another catalog, or a group with another device");
        }
    }

    private static boolean matches(Identifier typed, Identifier planned, String folder) {
        return typed.endpoint().equals(planned.endpoint())
                && typed.method().equals(planned.method())
                && comparableParams(planned).containsAll(comparableParams(typed))
                && List.of("", folder, planned.location()).contains(typed.location());
    }

    /** Ignores the {@code piece} parameter: every backup gets a new id, and the output may be copied from another job. */
    private static List<Identifier.Param> comparableParams(Identifier output) {
        return output.params().stream()
                .filter(param -> !(param instanceof KeyValue(String key, String _) && key.equals("piece")))
                .toList();
    }
}
