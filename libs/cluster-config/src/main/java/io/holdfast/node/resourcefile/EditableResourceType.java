package io.holdfast.node.resourcefile;

import static io.holdfast.node.resourcefile.ResourceField.BOOLEAN_LABEL;
import static io.holdfast.node.resourcefile.ResourceField.optional;
import static io.holdfast.node.resourcefile.ResourceField.reference;
import static io.holdfast.node.resourcefile.ResourceField.required;

import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.BooleanParser;
import io.holdfast.standard.BucketLocation;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Letters;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ResourceFields;
import io.holdfast.standard.VaultResource;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The user-editable resource types in dependency order, with the field names used in files and commands. Excludes machine-written
 * types: keys, operators, revocations and reports.
 */
public enum EditableResourceType {
    SCHEDULE(
            Resource.Type.SCHEDULE,
            "schedules",
            "Schedules: when backups start.",
            "nightly --cron '30 1 * * *' --zone Europe/Berlin",
            optional(
                    "cron",
                    "CRON",
                    "Minute, hour, day of month, month, day of week: '30 1 * * *' is each night"
                            + " at half past one. With a window it only names the days, and may be omitted."),
            optional("zone", "ZONE", "Time zone. Default: UTC."),
            optional("level", "LEVEL", "full, incremental or rehearsal. Default: incremental."),
            optional(
                    "window",
                    "HH:MM-HH:MM",
                    "Spread the starts over these hours, as in 22:00-06:00; critical clients first. None begins after them."),
            optional("perGroup", "N", "Maximum concurrent backups per group."),
            optional("perStorage", "N", "Maximum concurrent backups per storage."),
            optional(
                    "perNetwork",
                    "N",
                    "Maximum concurrent backups per network: a /24, a /64, or the domain of a host name.")),
    POLICY(
            Resource.Type.POLICY,
            "policies",
            "Policies: how long backups are kept, and when they count as safe (green).",
            "gold --retention 'P35D, monthly 12' --green-at dr-data --rpo 3h --rto 1h",
            required("retention", "RETENTION", "Comma-separated retention rules, or: forever."),
            optional("retentionDr", "RETENTION", "Retention at DR. Default: the same as at local."),
            optional("drMayExpireFirst", BOOLEAN_LABEL, "Whether DR may expire a backup that local still keeps."),
            optional(
                    "greenAt",
                    "LEVEL",
                    "When a backup is green. local: it is complete at the active site. dr-log: the other"
                            + " site has its metadata, too. dr-data: it can be restored there. Default: dr-data."),
            optional(
                    "lock",
                    "DURATION",
                    "How long new backups are immutable, as in P30D; or until-expiry: each for as long as the retention keeps it. It can never"
                            + " be shortened, and each store enforces it by its own clock. It"
                            + " also locks what a compromised client sends: set a quota, too."),
            optional(
                    "rpo",
                    "TIME",
                    "Recovery point objective, as in 3h: clients are backed up as often as needed to meet it, in addition to their schedule."),
            optional("criticalRpo", "TIME", "The same for critical clients alone, if the policy has no RPO."),
            optional(
                    "rto",
                    "TIME",
                    "Recovery time objective, as in 1h. 'client list' shows the time measured in actual restores."),
            optional(
                    PolicyResource.COPIES,
                    "N",
                    "How many sites and vaults should have a backup six hours after its end. Fewer need attention."),
            optional(
                    "maxShrink",
                    "PERCENT",
                    "Warn, and keep earlier good backups, when a source of ten or more files loses"
                            + " more than this percentage of them, or a dump of its bytes. Default: 50."),
            optional(
                    "quota",
                    "SIZE",
                    "Upload limit per client over 30 days, as in 500GB; or none. Data that a client has sent before and still has is not sent again.")),
    DEVICE(
            Resource.Type.DEVICE,
            "devices",
            "Devices: the backup targets of the local site.",
            "archive --ip 10.10.11.45 --storage 10.10.11.44:6543 --location /backup",
            required("ip", "IP", "Address of the backup media."),
            required("storage", "HOST:PORT", "Where the storage's media agent listens, at local."),
            required(
                    "location",
                    "PATH",
                    "The folder below which each client has its own; or s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX, which its node must be given, too: holdfast storage attach --help"),
            optional(
                    "storages",
                    "NODES",
                    "Make its storage a pool of these nodes' storages, as in l1,l2,l4,d1,d2; a site of which none is named is unchanged. Chunks move automatically."),
            optional("moveRate", "SIZE", "Rebalancing rate limit per pool member, per second. Default: 50MB."),
            optional(
                    "rebuildAfter",
                    "TIME",
                    "How long a pool member may be away before the others rebuild its share from the other site, as in 12h; or never. Default: 1d.")),
    CATALOG(
            Resource.Type.CATALOG,
            "catalogs",
            "Catalogs: the databases that list the backups.",
            "se --node l2",
            required("address", "HOST:PORT", "Where it is served, at local."),
            optional("combined", BOOLEAN_LABEL, "Whether it is the one at DR into which all others are replicated.")),
    REPLICATION(
            Resource.Type.REPLICATION,
            "replication",
            "The Replication table: maps local addresses to their DR addresses.",
            "10.10.11.45 --remote 10.50.4.4",
            required("remote", "HOST[:PORT]", "Its address at DR.")),
    LINK(
            Resource.Type.LINK,
            "links",
            "The link between the sites, named dr: rate limits for replication.",
            "dr --rate 400Mbit --office-rate 2MB --office-hours 08:00-18:00 --zone Europe/Berlin",
            optional("rate", "SIZE", "Per second, for all stores together, as in 50MB or 400Mbit. Default: no limit."),
            optional("officeRate", "SIZE", "The rate in office hours."),
            optional("officeHours", "HH:MM-HH:MM", "Default: 08:00-18:00."),
            optional("officeDays", "DAYS", "As in sun-thu or mon,wed. Default: mon-fri."),
            optional("zone", "ZONE", "Time zone of the office hours. Default: UTC.")),
    GROUP(
            Resource.Type.GROUP,
            "groups",
            "Groups: clients that have schedule, policy and device in common.",
            "sales --schedule nightly --policy gold --device storage",
            reference("schedule", Resource.Type.SCHEDULE, "When its clients are backed up."),
            reference("policy", Resource.Type.POLICY, "How long their backups are kept."),
            reference("device", Resource.Type.DEVICE, "Where their backups go."),
            optional(
                    "standInsOnly",
                    BOOLEAN_LABEL,
                    "While DR is active, suspend its clients without a stand-in even if DR can reach them."),
            optional(
                    "exclude",
                    "PATTERN...",
                    "Exclude matching paths on all its clients. A client's own patterns come after these, so its ! includes again. May be repeated.")),
    VAULT(
            Resource.Type.VAULT,
            "vaults",
            "Vaults: further copies of the backups, outside both sites.",
            "offsite --keep 'P35D, monthly 12'",
            required(
                    "location",
                    "LOCATION",
                    "s3://BUCKET/PREFIX, azure://ACCOUNT/CONTAINER/PREFIX, or a folder on the active site's leader."),
            optional(
                    "keep",
                    "RETENTION",
                    "Its own retention. A backup gets its date when it is copied, and nothing shortens that. Default: P35D."),
            optional("groups", "GROUPS", "Take only the clients of these groups, as in sales,web. Default: all."),
            optional("removable", BOOLEAN_LABEL, "Disks take turns at its folder, and may be away."),
            optional("rate", "SIZE", "Rate limit per second, as in 50MB or 400Mbit. Default: no limit."),
            optional(
                    "endpoint",
                    "URL",
                    "For a bucket: the server, as in https://s3.example.com. Default: Amazon's or Microsoft's."),
            optional("region", "REGION", "For s3://: the region. Default: us-east-1."),
            optional("ca", ResourceField.FILE_LABEL, "For a bucket: the certificates to trust, as PEM.")),
    CLIENT(
            Resource.Type.CLIENT,
            "clients",
            "Clients: the systems whose data is backed up.",
            "db1 --group sales --owner finance",
            required("address", "HOST:PORT", "Where its agent listens at the local site."),
            optional(
                    "drAddress",
                    "HOST:PORT",
                    "Where the agent of its stand-in listens. Without: DR backs up the client itself if it answers, and else suspends it."),
            optional(
                    "roaming",
                    BOOLEAN_LABEL,
                    "For laptops, and machines behind NAT: its agent dials the nodes and needs no open port. A missed backup starts when it is back."),
            optional(
                    "awayLimit",
                    "TIME",
                    "How long a roaming client may go without a good backup before that is reported. Default: 7d."),
            optional("critical", BOOLEAN_LABEL, "The business needs this client after a failover."),
            required(
                    "source",
                    "PATH...",
                    "What is backed up: an absolute path on the client, or METHOD://NAME as postgres://orders, libvirt://web01 or disk:///dev/vg0/data. May be repeated."),
            required("owner", "OWNER", "The data owner."),
            reference("group", Resource.Type.GROUP, "Sets its schedule, policy and device."),
            reference("catalog", Resource.Type.CATALOG, "Default: the cluster's.")
                    .asOptional(),
            reference(
                            "domainKey",
                            Resource.Type.DOMAIN_KEY,
                            "Its dedup domain: data that clients of one key have in common is stored once. After a change, its next backup is sent in full. Default: "
                                    + ClusterFolderCreator.DEFAULT_DOMAIN_KEY
                                    + ", or owner-NAME if it is added for an owner other than you or an operator.")
                    .asOptional(),
            optional(
                    "exclude",
                    "PATTERN...",
                    "Exclude matching paths: *.tmp anywhere, build/ a folder, /var/cache"
                            + " from a source's root or as a full path. The last match wins; !"
                            + " includes again, except inside an excluded folder. May be repeated."),
            optional("oneFileSystem", BOOLEAN_LABEL, "Exclude file systems that are mounted below the source."),
            optional("excludeCaches", BOOLEAN_LABEL, "Exclude folders that are marked as caches by a CACHEDIR.TAG."),
            optional("excludeLarger", "SIZE", "Exclude files larger than this, as in 2GB."),
            optional(
                    BackupRules.SYSTEM_KEY,
                    BOOLEAN_LABEL,
                    "Also back up all local file systems and a rescue image, for: holdfast rescue. The client needs the package rear."),
            optional(
                    "snapshot",
                    BOOLEAN_LABEL,
                    "true: a backup fails without a snapshot of LVM or btrfs, and the two programs below run around the snapshot alone. false: take none. Default: where possible."),
            optional(
                    "runBefore",
                    "PROGRAM",
                    "Run this program in the folder data/hooks of its agent before each backup; if it fails, no backup is made."),
            optional("runAfter", "PROGRAM", "The same after each backup, whatever its result."),
            optional(
                    "runLimit",
                    "TIME",
                    "Timeout for each hook, and for a dump that writes nothing, as in 10m. Default: 1h."),
            optional(
                    "shipWal",
                    BOOLEAN_LABEL,
                    "Ship the WAL of its pgbase:// sources continuously, from their next backup on, so that a loss costs seconds."),
            optional(
                    ClientResource.CONTINUOUS_KEY,
                    BOOLEAN_LABEL,
                    "Store the changes of its folders, PostgreSQL, MariaDB and MySQL every few seconds, and of its guests each minute."),
            optional(
                    ClientResource.WARM_KEY,
                    BOOLEAN_LABEL,
                    "Its stand-in follows each clean, protected backup, so that a recovery writes only the last difference. This trusts the client's data on that machine."),
            optional("bandwidth", "SIZE", "Bandwidth limit per second, as in 10MB."),
            optional("quota", "SIZE", "Upload limit over 30 days, as in 500GB; or none. Default: its policy's quota."),
            optional(
                    "tag",
                    "TEXT",
                    "For an appliance: its tag, which selects its settings in a group restore. If it reports another tag, it is neither backed up nor restored."),
            optional("retired", BOOLEAN_LABEL, "No longer backed up; its backups can be restored until they expire.")),
    PLAN(
            Resource.Type.PLAN,
            "plans",
            "Recovery plans: which clients are restored and started, in which order.",
            "shop --steps '{\"name\": \"web\", \"restore\": [\"web1\"], \"check\": \"443\"}'",
            required(
                    PlanResource.STEPS_KEY,
                    "JSON...",
                    "A step, with the keys name, restore, options, prepare, start, check, stop, shutdown and timeout. May be repeated. In a file for apply, a YAML list."),
            optional(
                    "trusted",
                    BOOLEAN_LABEL,
                    "Its dumps, base backups and guests may be loaded on each client's other machine. They can run code there."),
            reference(PlanResource.TEST_SCHEDULE_KEY, Resource.Type.SCHEDULE, "When it is tested, instead of weekly.")
                    .asOptional(),
            optional(
                    PlanResource.NO_AUTO_TEST_KEY,
                    BOOLEAN_LABEL,
                    "It is tested neither weekly nor after a change, but only by hand and on its own schedule.")),
    OWNER(
            Resource.Type.OWNER,
            "owners",
            "Data owners: who sees, restores and certifies clients in the portal.",
            "finance --person ada --person mert --test-folder /srv/restore-tests",
            optional(
                    "person",
                    "USER...",
                    "A user of role data-owner who acts for all clients with this owner. May be repeated."),
            optional(
                    "testFolder",
                    "PATH",
                    "Where on these clients restore tests and copies go. Without it there are none."),
            optional(
                    "testProgram",
                    "PROGRAM",
                    "In the folder hooks of these clients' agents: makes a container or a machine of each restore test.")),

    CONTACT(
            Resource.Type.CONTACT,
            "contacts",
            "Contacts: whom to call when a site does not answer.",
            "machine-room --phone '+90 262 555 01 19' --site local",
            required("phone", "NUMBER", "The console shows it before anybody takes over."),
            optional("site", "SITE", "The site that they can check: local or dr. Default: both.")),

    ALERT(
            Resource.Type.ALERT,
            "alerts",
            "Alerts: who is notified of problems, and how.",
            "ops --via mail --to ops@example.org --from backup@example.org --smtp mail.example.org:587",
            required("via", "CHANNEL", "mail, webhook, slack, teams or program. The URL of a webhook is its secret."),
            optional("to", "ADDRESS...", "Mail: a recipient. May be repeated."),
            optional("from", "ADDRESS", "Mail: its sender."),
            optional("smtp", "HOST:PORT", "Mail: the server. Each node must reach it."),
            optional("tls", "TLS", "Mail: starttls, implicit or none. Default: implicit at port 465, else starttls."),
            optional("user", "USER", "Mail: the login name. The password is its secret."),
            optional(
                    "oauthTokenUrl",
                    "URL",
                    "Mail: log in with OAuth (XOAUTH2), with tokens from this endpoint. The alert's secret is then the client secret."),
            optional("oauthClientId", "ID", "Mail: the client id for OAuth."),
            optional("oauthScope", "SCOPE", "Mail: the scope for OAuth. Default: that of Exchange Online."),
            optional(
                    "program",
                    "PROGRAM",
                    "Its name in the folder data/hooks of each node. It reads the message as JSON."),
            optional("severity", "SEVERITY", "Minimum severity: warning or critical. Default: warning."),
            optional("owner", "OWNER", "Only report this owner's clients."),
            reference("group", Resource.Type.GROUP, "Only report this group's clients.")
                    .asOptional(),
            optional("gather", "TIME", "How long to collect events into one message. Default: 1m."),
            optional("remind", "TIME", "Send problems again that are still open after this time; or off. Default: 1d."),
            optional("report", "PERIOD", "Also send the report: daily, or weekly on Mondays."),
            optional("reportAt", "TIME", "When the report is sent, as in '07:00 Europe/Berlin'. Default: 07:00 UTC."),
            optional(
                    "ownersAt",
                    "PLACE...",
                    "Data owners may have their own messages sent through this channel to a mail domain, or to URLs with this prefix: https://hooks.example.org/. May be repeated."));

    public static final int DEFAULT_AGENT_PORT = 3456;

    /** The optional field that stores the YAML comment above a resource. */
    static final String COMMENT_KEY = "comment";

    /** The key prefix of user-defined fields, written in a file as {@code notes: {KEY: ...}}. */
    static final String NOTE_PREFIX = "notes.";

    /** The prefix of user-defined fields in the cluster state. Other optional fields are internal, such as a client's keys. */
    private static final String STORED_NOTE_PREFIX = "note.";

    /** The fields whose values are keywords, in any letter case. */
    private static final Set<String> KEYWORD_FIELDS =
            Set.of("level", "greenAt", "site", "via", "tls", "severity", "report");

    private static final String REGION_KEY = "region";

    private final Resource.Type type;
    private final String section;
    private final String description;
    private final String example;

    @SuppressWarnings("ImmutableEnumChecker") // an immutable list of records
    private final List<ResourceField> fields;

    EditableResourceType(
            Resource.Type type, String section, String description, String example, ResourceField... fields) {
        this.type = type;
        this.section = section;
        this.description = description;
        this.example = example;
        this.fields = List.of(fields);
    }

    /** Returns the editable type for a resource type; empty if users cannot edit it. */
    public static Optional<EditableResourceType> of(Resource.Type type) {
        return Arrays.stream(values()).filter(kind -> kind.type == type).findFirst();
    }

    public Resource.Type type() {
        return type;
    }

    /** Returns the name of the type's YAML section, such as {@code clients}. */
    public String section() {
        return section;
    }

    public String description() {
        return description;
    }

    /** Returns example command arguments, for help texts. */
    public String example() {
        return example;
    }

    /** Returns the fields in display order. */
    public List<ResourceField> fields() {
        return fields;
    }

    /** Prefixes a resource name with its type, as in {@code client db1}. */
    public String qualifiedName(String name) {
        return type.word() + " " + name;
    }

    /** Returns the resource's values by YAML key, omitting unset fields. */
    public Map<String, String> fieldValues(Resource resource) {
        Map<String, String> values = new LinkedHashMap<>();
        for (ResourceField field : fields) {
            String value = fieldValue(resource, field.key());
            if (!value.isEmpty()
                    && !(field.key().equals("domainKey") && value.equals(ClusterFolderCreator.DEFAULT_DOMAIN_KEY))) {
                values.put(field.key(), value);
            }
        }
        if (!resource.domain().isEmpty()) {
            values.put(REGION_KEY, resource.domain());
        }
        resource.optional().forEach((key, value) -> {
            if (key.startsWith(STORED_NOTE_PREFIX)) {
                values.put(NOTE_PREFIX + key.substring(STORED_NOTE_PREFIX.length()), value);
            }
        });
        return values;
    }

    private String fieldValue(Resource resource, String key) {
        if (this == REPLICATION) {
            return ReplicationResource.of(resource).remote().toString();
        }
        return switch (storedKey(key)) {
            case "category" -> resource.category().equals("critical") ? "true" : "";
            case "catalog" -> resource.catalog().orElse("");
            default -> resource.info().getOrDefault(storedKey(key), "");
        };
    }

    private String storedKey(String key) {
        if (this != CLIENT) {
            return key;
        }
        return switch (key) {
            case "critical" -> "category";
            case "source" -> "sourcePath";
            default -> key;
        };
    }

    /**
     * Builds and validates a resource from field values.
     *
     * @param values by YAML key; an empty value means unset
     * @param comment the YAML comment; empty for none
     * @param old the resource being changed, whose internal fields are kept
     * @throws FormatException naming the resource and the field
     */
    public Resource toResource(
            UUID id, String name, Map<String, String> values, String comment, Optional<Resource> old) {
        Map<String, String> info = new TreeMap<>();
        Map<String, String> optionalFields = new TreeMap<>();
        old.map(Resource::optional).ifPresent(optionalFields::putAll);
        optionalFields.keySet().removeIf(key -> key.startsWith(STORED_NOTE_PREFIX) || key.equals(COMMENT_KEY));
        if (!comment.isEmpty()) {
            optionalFields.put(COMMENT_KEY, comment);
        }
        Map<String, String> set = new TreeMap<>(values);
        set.values().removeIf(String::isEmpty);
        set.forEach((key, value) -> {
            if (key.startsWith(NOTE_PREFIX)) {
                optionalFields.put(STORED_NOTE_PREFIX + key.substring(NOTE_PREFIX.length()), value);
            } else if (fields.stream().anyMatch(f -> f.key().equals(key))) {
                info.put(storedKey(key), KEYWORD_FIELDS.contains(key) ? Letters.lower(value) : value);
            }
        });
        String category = "";
        Optional<String> catalog = Optional.empty();
        switch (this) {
            case CLIENT -> {
                category = parseCritical(name, info.remove("category")) ? "critical" : "non-critical";
                catalog = Optional.ofNullable(info.remove("catalog"));
                info.putIfAbsent("domainKey", ClusterFolderCreator.DEFAULT_DOMAIN_KEY);
                info.computeIfPresent("address", (_, address) -> withAgentPort(address));
                info.computeIfPresent("drAddress", (_, address) -> withAgentPort(address));
            }
            case POLICY -> info.putIfAbsent("greenAt", PolicyResource.GreenAt.DR_DATA.word());
            case VAULT -> {
                set.remove(REGION_KEY); // it is the bucket's
                old.map(vault -> vault.info().get(VaultResource.SEALED_KEY))
                        .filter(_ -> BucketLocation.isLocation(info.getOrDefault("location", "")))
                        .ifPresent(key -> info.put(VaultResource.SEALED_KEY, key));
            }
            case REPLICATION -> {
                String remote = info.remove("remote");
                if (remote == null) {
                    throw new FormatException(qualifiedName(name), "", "'remote'; it is missing");
                }
                info.putAll(new ReplicationResource(Endpoint.parse(name), Endpoint.parse(remote))
                        .toResource(id)
                        .info());
            }
            default -> {}
        }
        return ResourceFields.canonical(new Resource(
                id, set.getOrDefault(REGION_KEY, ""), category, name, type, info, catalog, optionalFields));
    }

    /** The address with the default port, unless it has a port. */
    public static String withAgentPort(String address) {
        try {
            Endpoint endpoint = Endpoint.parse(address);
            return endpoint.port().isPresent()
                    ? address
                    : Endpoint.of(endpoint.host(), DEFAULT_AGENT_PORT).toString();
        } catch (FormatException _) {
            return address; // refused later, with the names of client and field
        }
    }

    private boolean parseCritical(String name, @org.jspecify.annotations.Nullable String text) {
        return text != null
                && BooleanParser.tryParse(text)
                        .orElseThrow(
                                () -> new FormatException(qualifiedName(name) + ", 'critical'", text, "true or false"));
    }
}
