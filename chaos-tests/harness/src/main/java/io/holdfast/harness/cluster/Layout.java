package io.holdfast.harness.cluster;

import io.holdfast.chaos.cluster.ClusterLayout;
import java.util.List;

/** The shapes of cluster that the harness runs. Each also has a client at the local site, and its stand-in at DR. */
public enum Layout {
    TWO_NODES("p2-small", "one node at each site"),
    SIX_NODES("p2", "three nodes at each site"),
    WITNESS("p3-small", "one node at each site, and a witness"),
    POOL("p2-small", "one node at each site, and a pool of three storages at the local one");

    private final String profile;
    private final String description;

    Layout(String profile, String description) {
        this.profile = profile;
        this.description = description;
    }

    public String description() {
        return description;
    }

    ClusterLayout profile() {
        return ClusterLayout.of(profile);
    }

    /** Returns the nodes that run only a storage service. */
    List<String> storageNodes() {
        return this == POOL ? List.of("l4", "l5") : List.of();
    }
}
