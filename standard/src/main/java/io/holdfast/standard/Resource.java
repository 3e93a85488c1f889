package io.holdfast.standard;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * A record of the resource DB with the columns of the standard. Its typed views are: {@code ClientResource},
 * {@code ReplicationResource}, ...
 *
 * @param id immutable identity
 * @param domain region or department, free text: {@code North Africa}
 * @param category {@code critical}, {@code non-critical}, or empty
 * @param name unique among the resources of its type
 * @param type determines which info fields it has
 * @param info resource-dependent info, sorted by key
 * @param catalog if it is a client, the name of its catalog resource
 * @param optional free fields, sorted by key
 */
public record Resource(
        UUID id,
        String domain,
        String category,
        String name,
        Type type,
        Map<String, String> info,
        Optional<String> catalog,
        Map<String, String> optional) {
    public Resource {
        if (name.isBlank() || name.length() > 200) {
            throw new FormatException("resource name", name, "1 to 200 characters, not blank");
        }
        info = sortedCopy(info);
        optional = sortedCopy(optional);
    }

    private static Map<String, String> sortedCopy(Map<String, String> map) {
        return map.isEmpty() ? Collections.emptySortedMap() : Collections.unmodifiableSortedMap(new TreeMap<>(map));
    }

    public Resource withOptional(String field, String value) {
        Map<String, String> more = new TreeMap<>(optional);
        more.put(field, value);
        return withOptional(more);
    }

    /** Returns a copy with all free fields replaced. */
    public Resource withOptional(Map<String, String> fields) {
        return new Resource(id, domain, category, name, type, info, catalog, fields);
    }

    /** Returns a copy with all info fields replaced. */
    public Resource withInfo(Map<String, String> fields) {
        return new Resource(id, domain, category, name, type, fields, catalog, optional);
    }

    /** The client that a {@linkplain Type#isClientRecord client's record} is about. */
    public UUID recordedClient() {
        return UUID.fromString(name.split(" ", 2)[0]);
    }

    public enum Type {
        /** A system whose data is backed up. */
        CLIENT,
        /** A set of clients with a schedule and a policy. */
        GROUP,
        /** A backup storage: an address that a storage media agent owns. */
        DEVICE,
        /** The storages of one site that act as one, with the assignment of chunks to them. */
        POOL,
        /** When jobs start. */
        SCHEDULE,
        /** Retention, lock, quota and recovery objectives for backups. */
        POLICY,
        /** A catalog and the endpoint that serves it. */
        CATALOG,
        /** Maps an endpoint of the local site to its counterpart at DR. */
        REPLICATION,
        /** A dedup domain with its sealed keys. */
        DOMAIN_KEY,
        /** The report of a rehearsal. */
        REHEARSAL,
        /** A restore of settings to a group of devices, or a page of its results. */
        GROUP_RESTORE,
        /** Whom to call when a site does not answer. */
        CONTACT,
        /** A one-time invitation for an agent, node or operator to join. */
        INVITATION,
        /** A pending or decided request for two-person approval. */
        APPROVAL,
        /** The two-person approval setting and its approvers; there is at most one. */
        FOUR_EYES,
        /** Somebody with an operator's certificate. */
        OPERATOR,
        /** A user of the console, or an API token. */
        ACCOUNT,
        /** The provider of single sign-on. */
        SIGN_ON,
        /** A data owner, with the people who act for it. */
        OWNER,
        /** A server of the data owners' portal. */
        PORTAL,
        /** A data owner's signed verdict on a restore test. */
        VERDICT,
        /** Portal data about a person or a client: settings, a hand-over or a message. */
        OWNER_NOTE,
        /** The packages of a method, and which version each client is to have; signed. */
        METHOD,
        /** The keys with which a vendor of packages signs; signed. */
        VENDOR,
        /** The file that each client has as a hook of this name; signed. */
        HOOK,
        /** The recipients, filters and channel of notifications. */
        ALERT,
        /** Revoked certificates. */
        REVOCATION,
        /** The rate limits of the link between the sites; there is at most one. */
        LINK,
        /** A recovery plan. */
        PLAN,
        /** A run or test of a recovery plan, or a guest's screen from a test. */
        PLAN_RUN,
        /** The suspect, bad and good marks on a client's backups. */
        BACKUP_MARKS,
        /** Which of a client's two machines was in service, and when. */
        MACHINES_IN_SERVICE,
        /** The guests that a client's source pattern has found. */
        FOUND_GUESTS,
        /** A backup from a lost site whose changes production lacks. */
        LATE_BACKUP,
        /** A further replica of the backups, outside both sites. */
        VAULT;

        /** Whether the cluster keeps it about one client. Its name begins with that client's id. */
        public boolean isClientRecord() {
            return this == BACKUP_MARKS || this == MACHINES_IN_SERVICE || this == FOUND_GUESTS || this == LATE_BACKUP;
        }

        /** Whether it holds an administrator's signed statement, which agents verify. */
        public boolean isStatement() {
            return this == VENDOR || this == METHOD || this == HOOK;
        }

        /** The word in commands and the API: {@code domain-key}. The cluster state stores {@link #name()} instead. */
        public String word() {
            return name().toLowerCase(java.util.Locale.ROOT).replace('_', '-');
        }
    }
}
