package io.holdfast.node.cli.methods;

import io.holdfast.agent.packages.AdminStatement;
import io.holdfast.agent.packages.HookStatement;
import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.agent.packages.VendorTrustStatement;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Reads and signs the statements about vendors, methods and hooks for commands. Trusts a node's data only where it is signed. */
public final class MethodStatementClient {
    private static final List<Resource.Type> TYPES =
            List.of(Resource.Type.VENDOR, Resource.Type.METHOD, Resource.Type.HOOK);

    private final ClusterClient cluster;
    private final Map<String, Entry> entries = new TreeMap<>();

    /**
     * A statement in the cluster state.
     *
     * @param version the version of its resource
     * @param signer empty if the signature is invalid, so that agents reject the statement
     * @param problem why the signature is invalid
     */
    record Entry(AdminStatement statement, long version, Optional<String> signer, String problem) {}

    public MethodStatementClient(ClusterClient cluster) {
        this.cluster = cluster;
        cluster.identity().setRevocations(RevokeSupport.fetchRevocations(cluster));
        for (Resource.Type type : TYPES) {
            for (ResourceView view : statementsOf(type)) {
                SignedAdminStatement one = SignedAdminStatement.of(view.toResource());
                Optional<String> signer = Optional.empty();
                String problem = "";
                try {
                    signer = Optional.of(one.verify(cluster.identity()).id());
                } catch (GeneralSecurityException e) {
                    problem = String.valueOf(e.getMessage());
                }
                entries.put(one.statement().subject(), new Entry(one.statement(), view.version(), signer, problem));
            }
        }
    }

    private List<ResourceView> statementsOf(Resource.Type type) {
        try {
            return cluster.resources(type);
        } catch (ApiException e) {
            if (type == Resource.Type.HOOK && e.kind() == ApiException.Kind.USAGE) {
                return List.of(); // a node of 0.4 does not know the type, so there are none
            }
            throw e;
        }
    }

    List<Entry> entries(Resource.Type type) {
        return entries.values().stream()
                .filter(e -> e.statement().type() == type)
                .toList();
    }

    Optional<Entry> entry(Resource.Type type, String name) {
        return Optional.ofNullable(entries.get(type.word() + " " + name));
    }

    /** @throws CliException if the repository has no such method */
    Entry requireMethod(String name) {
        return entry(Resource.Type.METHOD, name)
                .orElseThrow(() ->
                        CliException.failed("The repository has no method " + name + ".", "See: holdfast method list"));
    }

    /**
     * Returns a method's rollout, for editing.
     *
     * @throws CliException if its signature is no longer valid
     */
    MethodRollout rollout(String name) {
        Entry entry = requireMethod(name);
        if (entry.signer().isEmpty()) {
            throw CliException.refused(
                    "The repository entry of method %s is no longer valid: %s.".formatted(name, entry.problem()),
                    "Add its packages again: holdfast method add FILE");
        }
        return (MethodRollout) entry.statement();
    }

    /**
     * Returns a method's rollout, or an empty one if none is validly signed. A revoked operator's statement must not be signed
     * again.
     */
    MethodRollout rolloutOrNone(String name) {
        return entry(Resource.Type.METHOD, name)
                .filter(entry -> entry.signer().isPresent())
                .map(entry -> (MethodRollout) entry.statement())
                .orElse(MethodRollout.none(name));
    }

    /** Returns a vendor's keys; empty if the vendor is not trusted. */
    List<PublicKey> trustedKeys(String vendor) {
        return entry(Resource.Type.VENDOR, vendor)
                .filter(entry -> entry.signer().isPresent())
                .map(entry -> ((VendorTrustStatement) entry.statement()).keys())
                .orElse(List.of());
    }

    /** Returns the active clients that need a method. */
    List<ResourceView> clientsUsing(String method) {
        return cluster.resources(Resource.Type.CLIENT).stream()
                .filter(view -> {
                    ClientResource client = ClientResource.of(view.toResource());
                    return !client.retired()
                            && !client.isDevice()
                            && (method.equals(PackageManifest.AGENT_PACKAGE)
                                    || client.methods().contains(method));
                })
                .toList();
    }

    /** Returns the rollout with a version staged for a percentage of the method's clients. */
    MethodRollout stage(MethodRollout rollout, Release version, int percent) {
        if (percent < 1 || percent > 100) {
            throw CliException.usage(percent + " is not a valid percentage.", "Give --percent 1 to 100.");
        }
        return rollout.withStagedVersion(
                version,
                percent,
                clientsUsing(rollout.name()).stream()
                        .map(c -> c.id().toString())
                        .toList());
    }

    /** Signs and saves a vendor's trusted keys. */
    Saved<VendorTrustStatement> trust(String vendor, List<PublicKey> keys) {
        return write(new VendorTrustStatement(
                vendor, nextTimestamp(Resource.Type.VENDOR, vendor).toEpochMilli(), keys));
    }

    /** Signs and saves a method's rollout. */
    Saved<MethodRollout> publish(MethodRollout rollout) {
        return write(rollout.withTimestamp(nextTimestamp(Resource.Type.METHOD, rollout.name())));
    }

    /** Returns the current time, advanced if needed past that of the existing, validly signed statement. */
    Instant nextTimestamp(Resource.Type type, String name) {
        long previous = entry(type, name)
                .filter(entry -> entry.signer().isPresent())
                .map(entry -> entry.statement().millis())
                .orElse(0L);
        return Instant.ofEpochMilli(Math.max(InstantSource.system().millis(), previous + 1));
    }

    <S extends AdminStatement> Saved<S> write(S statement) {
        ResourceView view = ResourceView.of(
                SignedAdminStatement.sign(statement, cluster.identity()).toResource(),
                entry(statement.type(), statement.name()).map(Entry::version).orElse(0L));
        return cluster.put(view).with(statement);
    }

    /** Signs this operator's statements again, unchanged, since each expires with its signer's certificate. */
    public void renewSignatures() {
        for (Entry entry : entries.values()) {
            if (entry.signer().equals(Optional.of(cluster.identity().identity().id()))) {
                var _ = write(entry.statement());
            }
        }
    }

    /** Names the trusted vendors, and then the offered methods and hooks, whose signature agents reject. */
    public List<String> voidSubjects() {
        return TYPES.stream()
                .flatMap(type -> entries(type).stream())
                .filter(entry -> entry.signer().isEmpty())
                .map(Entry::statement)
                .filter(statement -> switch (statement) {
                    case VendorTrustStatement trust -> !trust.keys().isEmpty();
                    case MethodRollout rollout -> !rollout.versions().isEmpty();
                    case HookStatement hook -> !hook.clients().isEmpty();
                })
                .map(AdminStatement::subject)
                .toList();
    }

    /** Returns the nodes that store packages, best first and unreachable last. */
    List<ClusterClient.NodeHealth> packageNodes() {
        return cluster.healthOfAll(cluster.context().nodes().stream()
                .filter(n -> n.site() != Site.WITNESS)
                .toList());
    }
}
