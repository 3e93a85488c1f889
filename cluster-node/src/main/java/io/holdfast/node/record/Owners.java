package io.holdfast.node.record;

import com.google.common.hash.Hashing;
import io.holdfast.node.api.Caller;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.Resource;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;

/** Whose a client is, as the record says, and which jobs its owners have asked for. Pure. */
public final class Owners {
    private Owners() {}

    /** The owner that a client names; empty when nobody has made one of that name. */
    public static Optional<OwnerResource> of(ClusterState state, Resource client) {
        return state.resource(Resource.Type.OWNER, client.info().getOrDefault("owner", ""))
                .map(owner -> OwnerResource.of(owner.resource()));
    }

    /** Whether somebody is a data owner, and acts for the owner of a client. */
    public static boolean owns(ClusterState state, Caller caller, UUID client) {
        return caller.rights().isOwner()
                && state.resource(client)
                        .map(VersionedResource::resource)
                        .filter(resource -> resource.type() == Resource.Type.CLIENT)
                        .flatMap(resource -> of(state, resource))
                        .filter(owner -> owner.people().contains(caller.id()))
                        .isPresent();
    }

    /**
     * The id of the job that an owner's operation starts. Its last 32 bits follow from the rest and from the client, so every node
     * can tell such a job, and no owner can take the id of another one.
     */
    public static UUID jobId(UUID operation, UUID client) {
        long high = operation.getMostSignificantBits();
        long low = operation.getLeastSignificantBits() & ~0xffff_ffffL;
        int mark =
                Hashing.sha256()
                        .hashString(client + " " + new UUID(high, low), StandardCharsets.UTF_8)
                        .asInt();
        return new UUID(high, low | Integer.toUnsignedLong(mark));
    }

    /** Whether an owner has asked for a job, or for the one that it goes on with. */
    public static boolean haveAsked(JobRecord job) {
        UUID id = job.continues().orElse(job.id());
        return id.equals(jobId(id, job.client()));
    }
}
