package io.holdfast.standard;

/** Something that a person may be allowed to do. A {@link Rights.Role} is a set of these. */
public enum Permission {
    /** View the cluster, clients, jobs and backups, but not file names. */
    VIEW(true, "see this"),
    /** See names of files, find and restore them. */
    RESTORE(true, "see and restore files"),
    /** Start and cancel backups. */
    BACK_UP(true, "start or cancel backups"),
    /** Add, change and retire clients. */
    CLIENTS(true, "change clients"),
    /** Place and release legal holds, and cancel pending expirations. */
    HOLD(true, "hold or keep backups"),
    /** Expire backups before their retention ends. */
    EXPIRE(true, "expire backups"),
    /** Change policies, schedules and groups. */
    PLAN(false, "change policies, schedules or groups"),
    /** Verify stores, collect garbage, test alerts. */
    MAINTAIN(false, "look after stores and alerts"),
    /** Fail over, fail back, run rehearsals, and change the Replication table. */
    MOVE(false, "move between the sites"),
    /** Read the audit log, and who has access. */
    AUDIT(false, "see who has access and who did what"),
    /** Revoke the access of a client or a person. */
    REVOKE(false, "revoke certificates"),
    /** Approve or reject requests that need two-person approval. */
    APPROVE(false, "approve or reject requests"),
    /** Manage a data owner's clients, through the portal only. */
    OWN(false, "act for a data owner"),
    /** All the rest: people, keys, nodes, sites, devices, alerts, settings. */
    ADMINISTER(false, "administer the cluster");

    private final boolean clientScoped;
    private final String description;

    Permission(boolean clientScoped, String description) {
        this.clientScoped = clientScoped;
        this.description = description;
    }

    /** Whether the permission can be limited to some clients. Scoped roles grant only such permissions. */
    public boolean isAboutClients() {
        return clientScoped;
    }

    /** Returns a verb phrase for messages, such as {@code change clients}. */
    public String deed() {
        return description;
    }
}
