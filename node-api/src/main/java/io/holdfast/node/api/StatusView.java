package io.holdfast.node.api;

import io.holdfast.standard.EndReason;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The cluster as the answering node sees it.
 *
 * @param needs problems that need attention, most urgent first
 * @param cluster identity of the cluster
 * @param name its display name
 * @param profile {@code p2-small}, {@code p2}
 * @param node id of the node that answers
 * @param site its site: {@code local} or {@code dr}
 * @param role its site's role: {@code ACTIVE}, {@code STANDBY}, {@code FENCED}, ...
 * @param mode {@code NORMAL} when the local site is active, {@code DR} when the DR site is
 * @param epoch newest epoch it has accepted, as in {@code 1.local}
 * @param activeSite the site that owns that epoch
 * @param lineage the Raft group that holds MBR and resource DB
 * @param leader id of that group's leader, where known
 * @param replication {@code SYNC}, {@code ASYNC_WAIT}, {@code ASYNC}, {@code CATCHUP}; {@code NONE}
 *     without another site
 * @param replicationSince since when
 * @param lastContact when the other site was last heard
 * @param ackPolicy {@code availability} or {@code protection}: how to treat a write that cannot be PROTECTED
 * @param ackPolicyBinds whether it is enforced now; protection is not while the other site is lost
 * @param level PROTECTED when everything acknowledged is at both sites, data too; absent where the node that
 *     answers cannot know, because it does not lead
 * @param rpoAtRisk when UNPROTECTED: what is at the active site only
 * @param rpoSeconds age of the oldest acknowledged change that is not yet protected; 0 when all are. At a node
 *     of the other site that hears nothing of the active one: for how long, which is the most that can be lost
 * @param appliedIndex newest log entry applied here
 * @param protectedIndex newest log entry known to be durable at the other site
 * @param members the nodes of both sites
 * @param stores the chunk stores
 * @param catalogs the catalogs
 * @param clients every client, with what would become of it
 * @param openJobs jobs without an outcome
 * @param unprotectedPieces data pieces acknowledged and not DR_PROTECTED
 * @param autoFailover {@code on} or {@code off}; absent in a cluster without a witness
 * @param autoFailoverRequires what it waits for: {@code metadata} or {@code protected-backups}; absent
 *     where there is no witness
 * @param notes unusual conditions that need no action, in sentences
 * @param alarms security alarms since each node's start (refused requests that indicate an attacker or a broken program), newest
 *     first
 * @param link absent in a cluster with one site
 * @param waiting what jobs and due backups wait for; absent where the node that answers does not lead, or for a user with a scope
 * @param vaults absent for a user with a scope
 */
public record StatusView(
        List<Need> needs,
        UUID cluster,
        String name,
        String profile,
        String node,
        String site,
        String role,
        String mode,
        String epoch,
        String activeSite,
        UUID lineage,
        @Nullable String leader,
        String replication,
        @Nullable Moment replicationSince,
        @Nullable Moment lastContact,
        String ackPolicy,
        boolean ackPolicyBinds,
        @Nullable Level level,
        @Nullable RpoAtRisk rpoAtRisk,
        double rpoSeconds,
        long appliedIndex,
        long protectedIndex,
        List<Member> members,
        List<Store> stores,
        List<CatalogState> catalogs,
        List<ClientState> clients,
        int openJobs,
        int unprotectedPieces,
        @Nullable String autoFailover,
        @Nullable String autoFailoverRequires,
        List<String> notes,
        List<Alarm> alarms,
        @Nullable LinkView link,
        @Nullable List<Waiting> waiting,
        @Nullable List<WarmCopyView> warm,
        @Nullable List<VaultView> vaults) {
    public StatusView {
        members = List.copyOf(members);
        stores = List.copyOf(stores);
        catalogs = List.copyOf(catalogs);
        clients = List.copyOf(clients);
        notes = List.copyOf(notes);
        needs = List.copyOf(needs);
        alarms = List.copyOf(alarms);
        waiting = waiting == null ? null : List.copyOf(waiting);
        warm = warm == null ? null : List.copyOf(warm);
        vaults = vaults == null ? null : List.copyOf(vaults);
    }

    /**
     * A problem that needs attention.
     *
     * @param kind as in {@code missed-backup}
     * @param subject what it is about: {@code client db1}, {@code node d1}
     * @param what the problem, in a sentence without its full stop
     * @param next the command to run next
     * @param reason why the job that it is about has ended, as {@link EndReason#word}; absent without such a job
     */
    public record Need(
            String kind,
            String subject,
            String what,
            String next,
            @Nullable String reason) {
        public Need(String kind, String subject, String what, String next) {
            this(kind, subject, what, next, null);
        }

        /** Formats the problem and the suggested command as one line. */
        public String line() {
            return what + ". Next: " + next;
        }
    }

    /**
     * Jobs that wait for the same thing. A scheduled backup counts from when it is due, before it has a job.
     *
     * @param kind as in {@code stream}, {@code schedule} or {@code agent}
     * @param what they wait for, in words
     */
    public record Waiting(String kind, String what, int jobs) {
        /** Formats the job count and the cause as a sentence, without a full stop. */
        public String line() {
            return Counts.of(jobs, "job waits for ", "jobs wait for ") + what;
        }
    }

    /**
     * A security alarm, with its number of occurrences.
     *
     * @param subject the offender, such as {@code client db1} or {@code node d1}
     * @param kind the alarm type, such as {@code wrong-identity}
     * @param count the number of occurrences
     * @param last the time of the latest one
     * @param message the message of the latest one
     */
    public record Alarm(String subject, String kind, long count, Moment last, String message) {}

    /**
     * One node.
     *
     * @param node its id
     * @param site its site
     * @param address host:port of its REST API
     * @param reachable whether it answered
     * @param role its site's role as it says; {@code UNKNOWN} when it did not answer
     * @param leader whether it leads the lineage
     * @param epoch newest epoch that it has accepted
     * @param appliedIndex newest log entry applied there; -1 when unknown
     * @param lastContact when it was last heard
     * @param version of its program, when it was last heard
     */
    public record Member(
            String node,
            String site,
            String address,
            boolean reachable,
            String role,
            boolean leader,
            @Nullable String epoch,
            long appliedIndex,
            @Nullable Moment lastContact,
            @Nullable String version) {}

    /**
     * One chunk store.
     *
     * @param site the store's site
     * @param endpoint the storage media agent
     * @param reachable whether it answered
     * @param packBytes bytes in its packs; -1 when unknown
     * @param chunks frames in it; -1 when unknown
     * @param freeBytes of its file system; -1 when unknown
     * @param streams the maximum number of concurrent backups; -1 when unknown
     * @param inGrid whether it is known to be in its pool's grid; null outside a pool
     * @param tasks of its pool that run on it now; null outside a pool, or when unknown
     * @param bucket where its packs are kept, if not on its disk; null also when its node does not answer
     */
    public record Store(
            String site,
            String endpoint,
            boolean reachable,
            long packBytes,
            long chunks,
            long freeBytes,
            int streams,
            @Nullable Boolean inGrid,
            @Nullable List<Task> tasks,
            @Nullable Bucket bucket) {

        /** Returns a copy with the bucket set. */
        public Store inBucket(Bucket where) {
            return new Store(site, endpoint, reachable, packBytes, chunks, freeBytes, streams, inGrid, tasks, where);
        }

        /** Returns a copy with the pool membership fields set. */
        public Store inPool(boolean isInGrid, @Nullable List<Task> running) {
            return new Store(
                    site, endpoint, reachable, packBytes, chunks, freeBytes, streams, isInGrid, running, bucket);
        }
    }

    /**
     * The bucket or container of a store.
     *
     * @param location as {@code s3://BUCKET/PREFIX} or {@code azure://ACCOUNT/CONTAINER/PREFIX}
     * @param waitingBytes in packs that are only on the node's disk so far
     */
    public record Bucket(String location, long waitingBytes) {
        /** Formats the location and the upload backlog for display. */
        public String words() {
            return location + (waitingBytes == 0 ? "" : ", " + Sizes.of(waitingBytes) + " still to upload");
        }
    }

    /**
     * The progress of a pool task on one member.
     *
     * @param kind {@code mark}, {@code sweep}, {@code scrub}, {@code verify} or {@code rebalance}
     * @param done bytes of a scrub or a verification, backups of a rebalancing, chunks of a mark
     * @param total of the same; 0 when unknown
     */
    public record Task(String kind, long done, long total) {}

    /**
     * One catalog.
     *
     * @param name of its resource
     * @param site the catalog's site
     * @param endpoint that serves it
     * @param reachable whether it answered
     * @param pieces rows in it; -1 when unknown
     */
    public record CatalogState(String name, String site, String endpoint, boolean reachable, long pieces) {}

    /**
     * One client.
     *
     * @param id resource id
     * @param name its name
     * @param category {@code critical} or {@code non-critical}
     * @param state {@code ACTIVE} or {@code SUSPENDED}
     * @param reason why it is suspended
     * @param address where its agent is dialled now
     */
    public record ClientState(
            UUID id,
            String name,
            String category,
            String state,
            @Nullable String reason,
            @Nullable String address) {}
}
