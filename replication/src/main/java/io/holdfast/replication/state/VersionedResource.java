package io.holdfast.replication.state;

import io.holdfast.agent.Memo;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;

/**
 * A resource and how often it was written.
 *
 * @param resource the record
 * @param version 1 for the first write, then one more with each
 * @param ruledMicros when it was last changed what it says of how long data stays: leader's time, epoch
 *     microseconds; 0 while it is as it was made
 */
public record VersionedResource(Resource resource, long version, long ruledMicros) {
    /** As it was made. */
    public VersionedResource(Resource resource, long version) {
        this(resource, version, 0);
    }

    private static final Memo<Resource, ClientResource> CLIENTS = new Memo<>();

    /** What a client's resource says. Each version is read once: its addresses and rules take long to check. */
    public ClientResource asClient() {
        return CLIENTS.of(resource, ClientResource::of);
    }
}
