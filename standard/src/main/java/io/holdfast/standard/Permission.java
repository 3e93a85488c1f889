package io.holdfast.standard;

/** Something that a person may be allowed to do. A {@link Rights.Role} is a set of these. */
public enum Permission {
    /** See the cluster, clients, jobs and backups; no names of files. */
    VIEW(true, "see this"),
    /** See names of files, find and restore them. */
    RESTORE(true, "see and restore files"),
    /** Start and cancel backups. */
    BACK_UP(true, "start or cancel backups"),
    /** Add, change and retire clients. */
    CLIENTS(true, "change clients"),
    /** Place and release legal holds, and take back what is to end. */
    HOLD(true, "hold or keep backups"),
    /** End backups before their time. */
    EXPIRE(true, "expire backups"),
    /** Change policies, schedules and groups. */
    PLAN(false, "change policies, schedules or groups"),
    /** Verify stores, collect garbage, test alerts. */
    MAINTAIN(false, "look after stores and alerts"),
    /** Fail over, go home, rehearse, and change the Replication table. */
    MOVE(false, "move between the sites"),
    /** Read the audit log, and who has access. */
    AUDIT(false, "see who has access and who did what"),
    /** Shut a client or a person out. */
    REVOKE(false, "revoke certificates"),
    /** Be the second pair of eyes. */
    APPROVE(false, "approve or reject requests"),
    /** Look after the clients that the cluster state gives to a data owner: through the portal, and in no other way. */
    OWN(false, "act for a data owner"),
    /** All the rest: people, keys, nodes, sites, devices, alerts, settings. */
    ADMINISTER(false, "administer the cluster");

    private final boolean aboutClients;
    private final String deed;

    Permission(boolean aboutClients, String deed) {
        this.aboutClients = aboutClients;
        this.deed = deed;
    }

    /** Whether it can be had for some clients alone. A role with a scope gives no other kind. */
    public boolean isAboutClients() {
        return aboutClients;
    }

    /** Words that go on after "may": {@code change clients}. */
    public String deed() {
        return deed;
    }
}
