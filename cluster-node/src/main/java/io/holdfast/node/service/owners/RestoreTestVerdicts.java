package io.holdfast.node.service.owners;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.holdfast.common.Uuids;
import io.holdfast.common.WeakMemoizer;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.client.SignedRequest;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.health.OwnerHealthChecks;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.CertifiedRights;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The owners' verdicts on restore tests, in the cluster state. Each is a resource that holds the owner's signed request, and is
 * displayed from exactly those bytes. Its name consists of client, test time and job, so a client's verdicts sort together, oldest
 * first. Thread-safe.
 */
public final class RestoreTestVerdicts {
    public static final String API_PATH = "/api/v1/owners/verdicts";

    /** Older verdicts remain in the audit log. */
    static final int MAX_PER_CLIENT = 20;

    /** Cluster-wide limit, not counting each client's newest verdict. Each takes about 3 kB of memory on every node. */
    static final int MAX_OLDER_VERDICTS = 4_000;

    private static final Duration REMINDER_LEAD_TIME = Duration.ofDays(14);
    private static final String STATEMENT_KEY = "statement";
    private static final String SATISFIED_KEY = "satisfied";

    private final TlsMaterial tls;

    /** Keyed by resource instance, so a changed resource is verified again. */
    private final WeakMemoizer<Resource, OwnerApi.Verdict> verifiedCache = new WeakMemoizer<>();

    RestoreTestVerdicts(TlsMaterial tls) {
        this.tls = tls;
    }

    /** Returns how long a positive verdict is valid, counted from its test. */
    static Duration validity(ClientResource client) {
        return Duration.ofDays(client.critical() ? 90 : 365);
    }

    static Moment expiresAt(long beganMicros, ClientResource client) {
        return Moment.of(beganMicros + validity(client).toNanos() / 1000);
    }

    public static Resource toResource(OwnerApi.Judgement judgement, SignedRequest signed) {
        OwnerApi.RestoreTest test = judgement.test();
        Map<String, String> info = new HashMap<>(signed.headers());
        info.put(STATEMENT_KEY, new String(signed.body(), StandardCharsets.UTF_8));
        info.put(SATISFIED_KEY, Boolean.toString(judgement.satisfied()));
        return StateResources.plain(test.job(), name(test), Resource.Type.VERDICT, info);
    }

    private static String name(OwnerApi.RestoreTest test) {
        return String.format(
                Locale.ROOT, "%s %018d %s", test.client(), test.began().micros(), test.job());
    }

    static long beganMicros(Resource verdict) {
        return Long.parseLong(verdict.name().split(" ", 3)[1]);
    }

    /** Returns all verdicts by client id, oldest first. */
    static Map<String, List<Resource>> byClient(ClusterState state) {
        return StateResources.all(state, Resource.Type.VERDICT)
                .collect(Collectors.groupingBy(RestoreTestVerdicts::client));
    }

    /** Returns a client's verdicts, oldest first. */
    static List<Resource> of(ClusterState state, UUID client) {
        return state.resources(Resource.Type.VERDICT, client.toString()).stream()
                .map(VersionedResource::resource)
                .toList();
    }

    /**
     * Whether a restore test is due: the client was never tested, or its positive verdict expires soon or covers another
     * source. Does not verify signatures.
     */
    static boolean isTestDue(ClusterState state, StateQueries.Client client, Instant now) {
        List<Resource> all = of(state, client.id());
        if (all.isEmpty()) {
            return true;
        }
        Resource newest = all.getLast();
        return isSatisfied(newest)
                && (expiresSoon(newest, client.view(), now)
                        || !newest.info()
                                .getOrDefault(STATEMENT_KEY, "")
                                .contains("\"source\":"
                                        + ApiJson.print(client.view().backupRoot())));
    }

    static boolean isSatisfied(Resource verdict) {
        return Boolean.parseBoolean(verdict.info().get(SATISFIED_KEY));
    }

    private static boolean expiresSoon(Resource verdict, ClientResource client, Instant now) {
        return expiresAt(beganMicros(verdict), client).micros() < Micros.of(now.plus(REMINDER_LEAD_TIME));
    }

    /**
     * Whether the resource is a verdict on an existing client. Deleting a negative verdict would reinstate the positive one
     * before it.
     */
    public static boolean isEvidence(ClusterState state, UUID id) {
        return StateResources.find(state, Resource.Type.VERDICT, id)
                .flatMap(verdict -> Uuids.parse(client(verdict)))
                .flatMap(state::resource)
                .isPresent();
    }

    private static String client(Resource verdict) {
        return verdict.name().split(" ", 2)[0];
    }

    /** Returns the oldest verdicts beyond the per-client and cluster-wide limits. */
    static List<Resource> surplus(ClusterState state) {
        List<Resource> surplus = new ArrayList<>();
        List<Resource> older = new ArrayList<>();
        for (List<Resource> own : byClient(state).values()) {
            int first = Math.max(0, own.size() - MAX_PER_CLIENT);
            surplus.addAll(own.subList(0, first));
            older.addAll(own.subList(first, own.size() - 1));
        }
        older.sort(Comparator.comparingLong(RestoreTestVerdicts::beganMicros));
        surplus.addAll(older.subList(0, Math.max(0, older.size() - MAX_OLDER_VERDICTS)));
        return surplus;
    }

    /** Returns health facts for negative verdicts and for positive ones that expire soon. */
    static Stream<HealthChecks.Fact> healthFacts(ClusterState state, Instant now) {
        return byClient(state).entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .flatMap(own -> Uuids.parse(own.getKey())
                        .flatMap(id -> StateQueries.of(state).client(id))
                        .map(StateQueries.Client::view)
                        .filter(client -> !client.retired())
                        .flatMap(client -> fact(client, own.getValue().getLast(), now))
                        .stream());
    }

    private static Optional<HealthChecks.Fact> fact(ClientResource client, Resource newest, Instant now) {
        if (!isSatisfied(newest)) {
            return Optional.of(new HealthChecks.Fact.OfOwners(
                    OwnerHealthChecks.Topic.NOT_CERTIFIED, client.name(), beganMicros(newest)));
        }
        return expiresSoon(newest, client, now)
                ? Optional.of(new HealthChecks.Fact.OfOwners(
                        OwnerHealthChecks.Topic.TEST_DUE,
                        client.name(),
                        expiresAt(beganMicros(newest), client).micros()))
                : Optional.empty();
    }

    /**
     * Verifies and caches clients' newest verdicts ahead of listings, since each verification takes milliseconds.
     *
     * @return the number newly verified; less than {@code limit} if none are left
     */
    int preverify(ClusterState state, int limit) {
        List<Resource> done = new ArrayList<>();
        for (List<Resource> own : byClient(state).values()) {
            if (done.size() == limit) {
                break;
            }
            try {
                var _ = verifiedCache.get(own.getLast(), verdict -> {
                    OwnerApi.Verdict summary = withoutProof(verdict);
                    done.add(verdict);
                    return summary;
                });
            } catch (ApiException e) {
                // An unreadable verdict is reported when it is requested.
            }
        }
        return done.size();
    }

    /** Returns the verified verdict without its proof. Cached. */
    OwnerApi.Verdict summary(Resource verdict) {
        return verifiedCache.get(verdict, this::withoutProof);
    }

    private OwnerApi.Verdict withoutProof(Resource verdict) {
        OwnerApi.Verdict all = read(verdict);
        return new OwnerApi.Verdict(all.judgement(), all.by(), all.at(), null, all.flaw());
    }

    /** Parses and verifies a verdict, including its proof, which is too large to cache. */
    OwnerApi.Verdict read(Resource verdict) {
        String statement = verdict.info().getOrDefault(STATEMENT_KEY, "");
        try {
            SignedRequest signed = SignedRequest.read(
                            "POST", API_PATH, statement.getBytes(StandardCharsets.UTF_8), verdict.info()::get)
                    .orElseThrow(() -> new CertificateException("it has no signature"));
            var judgement = (OwnerApi.Judgement) ApiJson.read(statement, OwnerApi.Judgement.class);
            return new OwnerApi.Verdict(
                    judgement,
                    PeerIdentity.from(signed.chain().getFirst()).id(),
                    Moment.of(signed.time().toEpochMilli() * 1000),
                    new OwnerApi.Proof(
                            statement,
                            signed.text(tls.identity().cluster()),
                            verdict.info().getOrDefault(SignedRequest.SIGNATURE, ""),
                            Pem.text(signed.chain())),
                    signatureProblem(verdict, judgement, signed));
        } catch (CertificateException | JsonProcessingException | FormatException e) {
            throw ApiException.failed(
                    "Verdict %s in the cluster state cannot be read: %s".formatted(verdict.id(), e.getMessage()),
                    "A node may be compromised. Tell an administrator");
        }
    }

    /**
     * Returns why the signature is invalid, or null. Certificates are checked as of the signing time, so a former owner's
     * verdict stays valid.
     */
    private @Nullable String signatureProblem(Resource verdict, OwnerApi.Judgement judgement, SignedRequest signed) {
        try {
            var _ = TlsMaterial.of(
                            new MemberCredentials(tls.root(), tls.chain(), tls.key()),
                            InstantSource.fixed(signed.time()))
                    .verifySigner(signed.chain(), PeerIdentity.OPERATOR_ROLE);
        } catch (CertificateException e) {
            return "This cluster has not given its signer that certificate";
        }
        if (!CertifiedRights.ofOrNone(signed.chain().getFirst()).isOwner()) {
            return "Its signer is not a data owner";
        }
        return signed.isSignedFor(tls.identity().cluster()) && verdict.name().equals(name(judgement.test()))
                ? null
                : "It is not what was signed";
    }
}
