package io.holdfast.node.service.resources;

import com.google.common.base.Suppliers;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.ClientNames;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Resource;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Records a client's former names and reserves them, because its old backups carry those names and offline readers of a store
 * rely on them. One instance serves one request. Not thread-safe.
 */
final class ClientRenames {
    private final ClusterState state;
    private final Supplier<Map<String, Resource>> clientsByFormerName;

    ClientRenames(ClusterState state) {
        this.state = state;
        // Lazy, because this scans all clients and most writes introduce no new name.
        clientsByFormerName = Suppliers.memoize(() -> {
            Map<String, Resource> names = new HashMap<>();
            state.resources(Resource.Type.CLIENT).forEach(client -> reserve(names, client.resource()));
            return names;
        });
    }

    private static void reserve(Map<String, Resource> names, Resource client) {
        ClientNames.formerNames(client).forEach(name -> names.put(name, client));
    }

    /**
     * Returns the resource to write, with a client's former names updated.
     *
     * @throws ApiException REFUSED if the client cannot take the name now
     */
    Resource prepareWrite(Resource next) {
        if (next.type() != Resource.Type.CLIENT) {
            return next;
        }
        Optional<Resource> old = state.resource(next.id()).map(VersionedResource::resource);
        if (old.filter(was -> was.name().equals(next.name())).isEmpty()) {
            requireNameNotReserved(next);
            old.ifPresent(this::requireNoRunningBackup);
        }
        if (old.isEmpty()) {
            return next;
        }
        Set<String> former = new LinkedHashSet<>(ClientNames.formerNames(old.get()));
        former.add(old.get().name());
        former.remove(next.name());
        if (former.isEmpty() && !next.optional().containsKey(ClientNames.FORMER_NAMES_KEY)) {
            return next;
        }
        Resource written = next.withOptional(ClientNames.FORMER_NAMES_KEY, String.join("\n", former));
        reserve(clientsByFormerName.get(), written);
        return written;
    }

    private void requireNameNotReserved(Resource client) {
        Resource holder = clientsByFormerName.get().get(client.name());
        if (holder != null && !holder.id().equals(client.id())) {
            throw ApiException.refused(
                    "Refused: '%s' is an earlier name of client '%s', and stays reserved for that client's old backups"
                            .formatted(client.name(), holder.name()),
                    "Choose another name. If you mean that client, call it " + holder.name());
        }
    }

    /** A backup's ticket names its client, and a new leader must be able to issue the same one. */
    private void requireNoRunningBackup(Resource client) {
        for (JobRecord job : state.jobsOf(client.id())) {
            if (job.state() == JobState.OPEN && job.isBackup()) {
                throw ApiException.refused(
                        "Refused to rename client '" + client.name() + "': it is being backed up",
                        "Wait for the job, or cancel it: holdfast jobs " + job.id() + " --cancel");
            }
        }
    }
}
