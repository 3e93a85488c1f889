package io.holdfast.agent.push;

import io.holdfast.agent.MethodHost;
import io.holdfast.agent.files.TreeRemoval;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.MethodRegistry;
import io.holdfast.agent.packages.AdminStatement;
import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.packages.PackageFile;
import io.holdfast.agent.packages.PackageFileStore;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.agent.proto.v1.PushReply;
import io.holdfast.agent.proto.v1.PushRequest;
import io.holdfast.agent.proto.v1.QueryReply;
import io.holdfast.agent.proto.v1.QueryRequest;
import io.holdfast.agent.proto.v1.SignedStatement;
import io.holdfast.agent.push.InstalledPackages.Unpacked;
import io.holdfast.common.LogSanitizer;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The agent's side of the push protocol: reports method versions and receives packages. Nodes are not trusted: a package is
 * installed only if the newest administrator statement assigns exactly those bytes to this client, and a trusted vendor has signed
 * them. Thread-safe.
 */
public final class PackageReceiver {
    private static final Logger log = LoggerFactory.getLogger(PackageReceiver.class);

    private static final int MOST_STATEMENTS = 1000;
    private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

    /** The agent's jobs. */
    public interface Jobs {
        /** Whether no job is running or queued. */
        boolean isIdle();

        /** Stops accepting jobs if none is running or queued, and returns whether it did. */
        boolean retire();
    }

    private final MethodHost host;
    private final TlsMaterial tls;
    private final MethodRegistry methods;
    private final Jobs jobs;
    private final String client;
    private final InstalledPackages installed;
    private final PackageFileStore incoming;

    /** The packages in use, by method name. */
    private final Map<String, Unpacked> serving = new HashMap<>();

    private final Map<String, Method> loaded = new HashMap<>();
    private Optional<PushedAgentLauncher.Supervised> ward = Optional.empty();
    private boolean waitsForJobs;
    private boolean restarts;

    /** Loads the installed packages, and keeps their methods registered in {@code methods}. */
    public PackageReceiver(MethodHost host, TlsMaterial tls, MethodRegistry methods, Jobs jobs)
            throws IOException {
        this.host = host;
        this.tls = tls;
        this.methods = methods;
        this.jobs = jobs;
        this.client = tls.identity().id();
        this.installed = new InstalledPackages(host.dataDir());
        this.incoming =
                new PackageFileStore(InstalledPackages.home(host.dataDir()).resolve("incoming"));
        if (!installed.statements().isEmpty()) {
            TreeRemoval.remove(PackageProgramMethod.scratch(host));
            settle();
        }
    }

    /** Enables pushed upgrades of the agent itself, which need a launcher to start the new version. */
    public synchronized void replacedBy(PushedAgentLauncher.Supervised launcher) {
        ward = Optional.of(launcher);
    }

    private String running() {
        return ward.map(PushedAgentLauncher.Supervised::sha256).orElse("");
    }

    /** Applies the request's statements, then reports the installed version of the method (protocol steps 1 and 2). */
    public synchronized QueryReply query(QueryRequest request) throws IOException {
        QueryReply.Builder reply =
                QueryReply.newBuilder().addAllRefused(learn(request.getStatementsList()));
        String name = request.getMethod();
        version(name).ifPresent(version -> reply.setPresent(true).setVersion(version));
        if (name.equals(PackageManifest.AGENT)) {
            reply.setSha256(running());
            for (Unpacked newest : installed.packages(name).stream().limit(1).toList()) {
                if (!newest.sha256().equals(running())) {
                    reply.setWaiting(newest.sha256())
                            .setFailure(installed.failure(newest).orElse(""));
                }
            }
        } else {
            Optional.ofNullable(serving.get(name)).ifPresent(one -> reply.setSha256(one.sha256()));
        }
        return reply.setPlatform(PackageManifest.platform())
                .setStatementsDigest(SignedAdminStatement.digest(installed.statements()))
                .addAllInstalled(installed.names())
                .setRestarts(restarts)
                .build();
    }

    private Optional<String> version(String name) {
        return Set.of(PackageManifest.AGENT, "READ", "WRITE", "LIST").contains(name)
                ? Optional.of(host.version())
                : methods.named(name).map(Method::version);
    }

    /** Verifies and stores the statements, and returns a reason for each rejected one. */
    private List<String> learn(List<SignedStatement> told) throws IOException {
        if (told.size() > SignedAdminStatement.STATEMENTS_AT_ONCE) {
            throw RpcErrors.refused(
                    "Refused " + told.size() + " statements",
                    "Send " + SignedAdminStatement.STATEMENTS_AT_ONCE + " at once");
        }
        List<String> refused = new ArrayList<>();
        boolean news = false;
        for (SignedStatement wire : told) {
            String subject = "something";
            try {
                SignedAdminStatement one = SignedAdminStatement.of(wire);
                subject = one.statement().subject();
                news |= learn(one);
            } catch (GeneralSecurityException | FormatException e) {
                refused.add(
                        LogSanitizer.of(
                                "Refused the statement about"
                                        + SignedAdminStatement.subjectTag(subject)
                                        + " "
                                        + e.getMessage(),
                                300));
            }
        }
        if (news) {
            settle();
        }
        return refused;
    }

    private boolean learn(SignedAdminStatement one) throws GeneralSecurityException, IOException {
        AdminStatement said = one.statement();
        Optional<SignedAdminStatement> held = installed.statement(said.type(), said.name());
        if (held.equals(Optional.of(one))) {
            return false;
        }
        PeerIdentity signer = one.verify(tls);
        boolean signedAnew = held.map(SignedAdminStatement::statement).equals(Optional.of(said));
        if (!signedAnew && held.filter(h -> h.statement().millis() >= said.millis()).isPresent()) {
            throw new GeneralSecurityException("this agent knows a later statement");
        }
        if (held.isEmpty() && installed.statements().size() >= MOST_STATEMENTS) {
            throw new GeneralSecurityException("this agent keeps no more statements");
        }
        if (!signedAnew && said instanceof MethodRollout) {
            for (Unpacked failed : installed.packages(said.name())) {
                installed.forgive(failed);
            }
        }
        installed.keep(one);
        log.info("Accepted a statement by {} about {}: {}", signer.subject(), said.subject(), said.summary());
        return true;
    }

    /** Receives one part of a package; after the last part, installs and acknowledges the package (protocol steps 3 to 5). */
    public synchronized PushReply push(PushRequest request) throws IOException {
        String name = request.getMethod().getName();
        String title = LogSanitizer.of(name + " " + request.getMethod().getVersion(), 80);
        try {
            MethodRollout.Item item = meant(name, request.getSha256());
            PushReply.Builder reply = PushReply.newBuilder().setReceived(item.bytes());
            if (installed.packages(name).stream()
                    .limit(1)
                    .noneMatch(p -> p.sha256().equals(item.sha256()))) {
                reply.setReceived(
                        incoming.receive(
                                item.sha256(),
                                item.bytes(),
                                request.getOffset(),
                                request.getArchive().toByteArray()));
                if (reply.getReceived() < item.bytes()) {
                    return reply.build();
                }
                install(name, item);
            }
            return reply.setAcknowledged(true).setRestarts(restarts).build();
        } catch (GeneralSecurityException
                | PackageFile.InvalidPackage
                | IllegalArgumentException e) {
            log.warn("Refused method {}: {}", title, e.getMessage());
            throw RpcErrors.refused("Refused method " + title + ": " + e.getMessage(), "");
        }
    }

    /** Returns the package with this digest, or throws unless an administrator currently assigns it to this client. */
    private MethodRollout.Item meant(String name, String sha256) throws GeneralSecurityException {
        requireSigned(Resource.Type.METHOD, name, "no administrator has added it");
        MethodRollout rollout = installed.rollout(name);
        MethodRollout.Item item =
                rollout.packages().stream()
                        .filter(p -> p.sha256().equals(sha256))
                        .findFirst()
                        .orElseThrow(() -> no("no administrator has added this package"));
        Optional<Release> has = version(name).flatMap(Release::parse);
        if (has.filter(from -> rollout.isDowngrade(from, item.version())).isPresent()) {
            throw no("this agent has " + has.get() + ", and no administrator has rolled that back");
        }
        if (!rollout.versionFor(client).equals(Optional.of(item.version()))) {
            throw no("that version is not meant for this client: " + rollout.plan());
        }
        requirePlatform(item.platforms());
        String distrusted = "vendor " + item.vendor() + " is not trusted";
        requireSigned(Resource.Type.VENDOR, item.vendor(), distrusted);
        if (installed.keys(item.vendor()).isEmpty()) {
            throw no(distrusted);
        }
        if (name.equals(PackageManifest.AGENT) && ward.isEmpty()) {
            throw no("this agent runs inside another program");
        }
        return item;
    }

    /** Verifies a stored statement again, since its signer may have been revoked in the meantime. */
    private void requireSigned(Resource.Type type, String name, String otherwise)
            throws GeneralSecurityException {
        var _ = installed.statement(type, name).orElseThrow(() -> no(otherwise)).verify(tls);
    }

    private static void requirePlatform(List<String> platforms) throws GeneralSecurityException {
        if (!platforms.contains(PackageManifest.platform())) {
            throw no("it is for " + platforms + ", and this is " + PackageManifest.platform());
        }
    }

    private static GeneralSecurityException no(String why) {
        return new GeneralSecurityException(why);
    }

    private void install(String name, MethodRollout.Item item)
            throws IOException, GeneralSecurityException {
        Unpacked fresh;
        try (PackageFile file = PackageFile.open(incoming.file(item.sha256()))) {
            PackageManifest manifest = file.manifest();
            if (!file.isSignedBy(installed.keys(item.vendor()))) {
                throw no("no trusted key of vendor " + item.vendor() + " has signed it");
            }
            if (!manifest.name().equals(name)
                    || !manifest.version().equals(item.version())
                    || !manifest.vendor().equals(item.vendor())) {
                throw no("it is " + manifest.title() + " of " + manifest.vendor());
            }
            requirePlatform(manifest.platforms());
            fresh = installed.unpack(item.sha256(), file);
        } finally {
            Files.deleteIfExists(incoming.file(item.sha256()));
            incoming.retain(Set.of(), Instant.now(), Duration.ofDays(1));
        }
        List<Unpacked> packages = new ArrayList<>(List.of(fresh));
        if (name.equals(PackageManifest.AGENT)) {
            installed.packages(name).stream()
                    .filter(one -> one.sha256().equals(running()) && !one.equals(fresh))
                    .forEach(packages::add);
        } else {
            var _ = load(fresh);
        }
        installed.set(name, packages);
        log.info("Installed {} of {}", fresh.manifest().title(), item.vendor());
        settle();
    }

    /** @throws IllegalArgumentException if the package cannot run in this agent */
    private Method load(Unpacked one) {
        Method known = loaded.get(one.sha256());
        if (known != null) {
            return known;
        }
        String name = one.manifest().name();
        methods.requireFree(name);
        if (one.manifest().code() instanceof PackageManifest.Confined
                && methods.builtIn(name).isPresent()) {
            throw PackageMethodFactory.builtIn();
        }
        Method method = PackageMethodFactory.method(one, host, tls.folder());
        loaded.put(one.sha256(), method);
        return method;
    }

    /** Uninstalls the packages that the statements no longer allow, and registers the methods of the rest. */
    private void settle() throws IOException {
        serving.clear();
        Map<String, Method> pushed = new LinkedHashMap<>();
        for (String name : installed.names()) {
            prune(name);
            if (name.equals(PackageManifest.AGENT)) {
                continue;
            }
            for (Unpacked one : installed.packages(name)) {
                try {
                    if (installed.outranks(
                            one, methods.builtIn(name).map(Method::version).orElse(""))) {
                        pushed.put(one.sha256(), load(one));
                        serving.put(name, one);
                    }
                } catch (IllegalArgumentException e) {
                    log.warn("Removed {}: {}", one.manifest().title(), e.getMessage());
                    installed.set(name, List.of());
                }
            }
        }
        methods.pushed(pushed);
        loaded.keySet().retainAll(pushed.keySet());
        if (ward.isPresent() && jobs.isIdle()) {
            installed.sweep(running());
        }
        restartIfDue();
    }

    private void prune(String name) throws IOException {
        List<Unpacked> kept = new ArrayList<>();
        for (Unpacked one : installed.packages(name)) {
            if (isAllowed(one)) {
                kept.add(one);
            } else {
                log.info("Removed {}: it is withdrawn, or not trusted", one.manifest().title());
            }
        }
        if (!kept.equals(installed.packages(name))) {
            installed.set(name, kept);
        }
    }

    private boolean isAllowed(Unpacked one) {
        PackageManifest manifest = one.manifest();
        try {
            return !installed.rollout(manifest.name()).removes(client, manifest.version())
                    && PackageFile.isSignedBy(one.folder(), installed.keys(manifest.vendor()));
        } catch (IOException e) {
            return false; // a node will push it again
        }
    }

    /** If a different agent version is installed, restarts into it as soon as no job is running. */
    private void restartIfDue() {
        String due =
                installed
                        .agent()
                        .filter(one ->
                                !running().isEmpty() || installed.outranks(one, host.version()))
                        .map(Unpacked::sha256)
                        .orElse("");
        if (ward.isEmpty() || restarts || due.equals(running())) {
            return;
        }
        if (jobs.retire()) {
            restarts = true;
            ward.get().restart().run();
        } else if (!waitsForJobs) {
            waitsForJobs = true;
            CompletableFuture.delayedExecutor(LOOK_AGAIN.toMillis(), TimeUnit.MILLISECONDS)
                    .execute(this::lookAgain);
        }
    }

    private synchronized void lookAgain() {
        waitsForJobs = false;
        restartIfDue();
    }
}
