package io.holdfast.node.state;

import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Resource;
import java.util.List;

/** The names of a client that may have been renamed. Backups belong to a client by its id, and record the name that it had then. Pure. */
public final class ClientNames {
    /** The optional field that lists a client's earlier names, one per line, oldest first. */
    public static final String FORMER_NAMES_KEY = "formerNames";

    private ClientNames() {}

    public static List<String> formerNames(Resource client) {
        return client.optional().getOrDefault(FORMER_NAMES_KEY, "").lines().toList();
    }

    /** Returns the current name of a backup's client, or its name at backup time if the client was deleted. */
    public static String currentName(ClusterState state, CatalogRecord backup) {
        return state.resource(backup.client())
                .filter(found -> found.resource().type() == Resource.Type.CLIENT)
                .map(found -> found.resource().name())
                .orElse(backup.clientName());
    }
}
