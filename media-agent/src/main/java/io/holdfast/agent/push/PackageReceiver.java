package io.holdfast.agent.push;

import io.holdfast.agent.MethodHost;
import io.holdfast.agent.files.TreeRemoval;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.MethodRegistry;
import io.holdfast.agent.packages.AdminStatement;
import io.holdfast.agent.packages.HookStatement;
import io.holdfast.agent.packages.MethodRollout;
import io.holdfast.agent.packages.PackageFile;
import io.holdfast.agent.packages.PackageFileStore;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.PushReply;
import io.holdfast.agent.proto.v1.PushRequest;
import io.holdfast.agent.proto.v1.QueryReply;
import io.holdfast.agent.proto.v1.QueryRequest;
import io.holdfast.agent.proto.v1.SignedStatement;
import io.holdfast.agent.push.InstalledPackages.Unpacked;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.ErrorText;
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
 * them. A hook needs only the statement. Thread-safe.
 */
public final class PackageReceiver {
    private static final Logger log = LoggerFactory.getLogger(PackageReceiver.class);

    private static final int MAX_STATEMENTS = 1000;
    private static final Duration RESTART_RETRY_DELAY = Duration.ofSeconds(1);

    /** The agent's jobs. */
    public interface Jobs {
        /** Whether no job is running or queued. */
        boolean isIdle();

        /** Stops accepting jobs if none is running or queued, and returns whether it did. */
        boolean stopIfIdle();
    }

    private final MethodHost host;
    private final TlsMaterial tls;
    private final MethodRegistry methods;
    private final Jobs jobs;
    private final String client;
    private final InstalledPackages installed;
    private final PackageFileStore incomingPackages;
    private final PushedHooks hooks;

    /** The packages in use, by method name. */
    private final Map<String, Unpacked> activePackages = new HashMap<>();

    private final Map<String, Method> methodsBySha256 = new HashMap<>();
    private Optional<PushedAgentLauncher.Supervised> supervision = Optional.empty();
    private boolean retryScheduled;
    private boolean restarting;

    /** Loads the installed packages, and keeps their methods registered in {@code methods}. */
    public PackageReceiver(MethodHost host, TlsMaterial tls, MethodRegistry methods, Jobs jobs) throws IOException {
        this.host = host;
        this.tls = tls;
        this.methods = methods;
        this.jobs = jobs;
        this.client = tls.identity().id();
        this.installed = new InstalledPackages(host.dataDir());
        this.incomingPackages = new PackageFileStore(
                InstalledPackages.methodsDir(host.dataDir()).resolve("incoming"));
        this.hooks = new PushedHooks(host.dataDir());
        if (!installed.statements().isEmpty()) {
            TreeRemoval.remove(PackageProgramMethod.scratchDir(host));
            reconcilePackages();
        }
    }

    /** Enables pushed upgrades of the agent itself, which need a launcher to start the new version. */
    public synchronized void enableUpgrades(PushedAgentLauncher.Supervised launcher) {
        supervision = Optional.of(launcher);
    }

    private String runningAgentSha256() {
        return supervision.map(PushedAgentLauncher.Supervised::sha256).orElse("");
    }

    /** Applies the request's statements, then reports the installed version of the method (protocol steps 1 and 2). */
    public synchronized QueryReply query(QueryRequest request) throws IOException {
        QueryReply.Builder reply = QueryReply.newBuilder().addAllRefused(applyStatements(request.getStatementsList()));
        String name = request.getMethod();
        version(name).ifPresent(version -> reply.setPresent(true).setVersion(version));
        if (name.equals(PackageManifest.AGENT_PACKAGE)) {
            reply.setSha256(runningAgentSha256());
            for (Unpacked newest : installed.packages(name).stream().limit(1).toList()) {
                if (!newest.sha256().equals(runningAgentSha256())) {
                    reply.setWaiting(newest.sha256())
                            .setFailure(installed.failureReason(newest).orElse(""));
                }
            }
        } else {
            Optional.ofNullable(activePackages.get(name)).ifPresent(unpacked -> reply.setSha256(unpacked.sha256()));
        }
        if (request.getListHooks()) {
            for (HookStatement hook : installed.hooks()) {
                if (hook.fileFor(client).isPresent() || hooks.hasReceipt(hook.name())) {
                    reply.addHooks(
                            hooks.describe(hook.name(), hook.fileFor(client).map(HookStatement.File::sha256)));
                }
            }
        }
        return reply.setPlatform(PackageManifest.platform())
                .setTakesHooks(true)
                .setStatementsDigest(SignedAdminStatement.digest(installed.statements()))
                .addAllInstalled(installed.methodNames())
                .setRestarts(restarting)
                .build();
    }

    private Optional<String> version(String name) {
        return Set.of(PackageManifest.AGENT_PACKAGE, "READ", "WRITE", "LIST").contains(name)
                ? Optional.of(host.version())
                : methods.findByName(name).map(Method::version);
    }

    /** Verifies and stores the statements, and returns a reason for each rejected one. */
    private List<String> applyStatements(List<SignedStatement> statements) throws IOException {
        if (statements.size() > SignedAdminStatement.MAX_PER_REQUEST) {
            throw RpcErrors.refused(
                    "Refused " + statements.size() + " statements",
                    "Send " + SignedAdminStatement.MAX_PER_REQUEST + " at once");
        }
        List<String> refused = new ArrayList<>();
        boolean changed = false;
        for (SignedStatement wire : statements) {
            String subject = "something";
            try {
                SignedAdminStatement signed = SignedAdminStatement.of(wire);
                subject = signed.statement().subject();
                changed |= applyStatement(signed);
            } catch (GeneralSecurityException | FormatException e) {
                refused.add(LogSanitizer.of(
                        "Refused the statement about" + SignedAdminStatement.subjectTag(subject) + " " + e.getMessage(),
                        300));
            }
        }
        if (changed) {
            reconcilePackages();
        }
        removeUnassignedHooks();
        return refused;
    }

    /** Runs at every query, which also finishes a removal that has failed or was interrupted. */
    private void removeUnassignedHooks() {
        for (HookStatement hook : installed.hooks()) {
            if (hook.fileFor(client).isEmpty() && hooks.hasReceipt(hook.name())) {
                try {
                    hooks.remove(hook.name());
                    log.info("Removed {}", hook.subject());
                } catch (IOException e) {
                    log.warn("Cannot remove {}: {}", hook.subject(), ErrorText.of(e));
                }
            }
        }
    }

    private boolean applyStatement(SignedAdminStatement signed) throws GeneralSecurityException, IOException {
        AdminStatement statement = signed.statement();
        Optional<SignedAdminStatement> stored = installed.statement(statement.type(), statement.name());
        if (stored.equals(Optional.of(signed))) {
            return false;
        }
        PeerIdentity signer = signed.verify(tls);
        boolean sameContent = stored.map(SignedAdminStatement::statement).equals(Optional.of(statement));
        if (!sameContent
                && stored.filter(h -> h.statement().millis() >= statement.millis())
                        .isPresent()) {
            throw new GeneralSecurityException("this agent knows a later statement");
        }
        if (statement instanceof HookStatement hook
                && stored.filter(known -> hook.revives((HookStatement) known.statement(), client))
                        .isPresent()) {
            throw new GeneralSecurityException(
                    "it brings back a file that was replaced or removed here. Add the hook again for this client");
        }
        if (stored.isEmpty() && installed.statements().size() >= MAX_STATEMENTS) {
            throw new GeneralSecurityException("this agent keeps no more statements");
        }
        if (!sameContent && statement instanceof MethodRollout) {
            for (Unpacked failed : installed.packages(statement.name())) {
                installed.clearFailure(failed);
            }
        }
        installed.saveStatement(signed);
        log.info("Accepted a statement by {} about {}: {}", signer.subject(), statement.subject(), statement.summary());
        return true;
    }

    /** Receives one part of a package; after the last part, installs and acknowledges the package (protocol steps 3 to 5). */
    public synchronized PushReply push(PushRequest request) throws IOException {
        if (!request.getHook().isEmpty()) {
            return pushHook(request);
        }
        String name = request.getMethod().getName();
        String title = LogSanitizer.of(name + " " + request.getMethod().getVersion(), 80);
        try {
            MethodRollout.Item item = requireAssigned(name, request.getSha256());
            PushReply.Builder reply = PushReply.newBuilder().setReceived(item.bytes());
            if (installed.packages(name).stream()
                    .limit(1)
                    .noneMatch(p -> p.sha256().equals(item.sha256()))) {
                reply.setReceived(incomingPackages.receive(
                        item.sha256(),
                        item.bytes(),
                        request.getOffset(),
                        request.getArchive().toByteArray()));
                if (reply.getReceived() < item.bytes()) {
                    return reply.build();
                }
                install(name, item);
            }
            return reply.setAcknowledged(true).setRestarts(restarting).build();
        } catch (GeneralSecurityException | PackageFile.InvalidPackage | IllegalArgumentException e) {
            log.warn("Refused method {}: {}", title, e.getMessage());
            throw RpcErrors.refused("Refused method " + title + ": " + e.getMessage(), "");
        }
    }

    private PushReply pushHook(PushRequest request) {
        String name = request.getHook();
        try {
            HookStatement hook =
                    (HookStatement) requireSigned(Resource.Type.HOOK, name, "no administrator has added it");
            HookStatement.File file = hook.fileFor(client)
                    .filter(assigned -> assigned.sha256().equals(request.getSha256()))
                    .orElseThrow(() -> rejection("no administrator has signed this file for this client"));
            if (!hooks.has(name, file.sha256())) {
                hooks.requireReplaceable(name);
                long received = incomingPackages.receive(
                        file.sha256(),
                        file.bytes(),
                        request.getOffset(),
                        request.getArchive().toByteArray());
                if (received < file.bytes()) {
                    return PushReply.newBuilder().setReceived(received).build();
                }
                try {
                    hooks.install(name, file.sha256(), incomingPackages.file(file.sha256()));
                } finally {
                    discardIncoming(file.sha256());
                }
                log.info("Installed {}, with SHA-256 {}", hook.subject(), file.sha256());
            }
            return PushReply.newBuilder()
                    .setReceived(file.bytes())
                    .setAcknowledged(true)
                    .build();
        } catch (StoreException.Corrupt e) {
            throw RpcErrors.status(ErrorDetail.Code.CORRUPT, ErrorText.of(e), "");
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            String refusal = "Refused hook " + LogSanitizer.of(name, 100) + ": " + ErrorText.of(e);
            log.warn("{}", refusal);
            throw RpcErrors.refused(refusal, "");
        }
    }

    private void discardIncoming(String sha256) throws IOException {
        Files.deleteIfExists(incomingPackages.file(sha256));
        incomingPackages.retain(Set.of(), Instant.now(), Duration.ofDays(1));
    }

    /** Returns the package with this digest, or throws unless an administrator currently assigns it to this client. */
    private MethodRollout.Item requireAssigned(String name, String sha256) throws GeneralSecurityException {
        requireSigned(Resource.Type.METHOD, name, "no administrator has added it");
        MethodRollout rollout = installed.rollout(name);
        MethodRollout.Item item = rollout.packages().stream()
                .filter(p -> p.sha256().equals(sha256))
                .findFirst()
                .orElseThrow(() -> rejection("no administrator has added this package"));
        Optional<Release> currentVersion = version(name).flatMap(Release::parse);
        if (currentVersion
                .filter(from -> rollout.isDowngrade(from, item.version()))
                .isPresent()) {
            throw rejection(
                    "this agent has %s, and no administrator has rolled that back".formatted(currentVersion.get()));
        }
        if (!rollout.versionFor(client).equals(Optional.of(item.version()))) {
            throw rejection("that version is not meant for this client: " + rollout.plan());
        }
        requirePlatform(item.platforms());
        String distrusted = "vendor " + item.vendor() + " is not trusted";
        requireSigned(Resource.Type.VENDOR, item.vendor(), distrusted);
        if (installed.vendorKeys(item.vendor()).isEmpty()) {
            throw rejection(distrusted);
        }
        if (name.equals(PackageManifest.AGENT_PACKAGE) && supervision.isEmpty()) {
            throw rejection("this agent runs inside another program");
        }
        return item;
    }

    /** Verifies a stored statement again, since its signer may have been revoked in the meantime. */
    private AdminStatement requireSigned(Resource.Type type, String name, String missingMessage)
            throws GeneralSecurityException {
        SignedAdminStatement signed = installed.statement(type, name).orElseThrow(() -> rejection(missingMessage));
        var _ = signed.verify(tls);
        return signed.statement();
    }

    private static void requirePlatform(List<String> platforms) throws GeneralSecurityException {
        if (!platforms.contains(PackageManifest.platform())) {
            throw rejection("it is for " + platforms + ", and this is " + PackageManifest.platform());
        }
    }

    private static GeneralSecurityException rejection(String reason) {
        return new GeneralSecurityException(reason);
    }

    private void install(String name, MethodRollout.Item item) throws IOException, GeneralSecurityException {
        Unpacked fresh;
        try (PackageFile file = PackageFile.open(incomingPackages.file(item.sha256()))) {
            PackageManifest manifest = file.manifest();
            if (!file.isSignedBy(installed.vendorKeys(item.vendor()))) {
                throw rejection("no trusted key of vendor " + item.vendor() + " has signed it");
            }
            if (!manifest.name().equals(name)
                    || !manifest.version().equals(item.version())
                    || !manifest.vendor().equals(item.vendor())) {
                throw rejection("it is " + manifest.title() + " of " + manifest.vendor());
            }
            requirePlatform(manifest.platforms());
            fresh = installed.unpack(item.sha256(), file);
        } finally {
            discardIncoming(item.sha256());
        }
        List<Unpacked> packages = new ArrayList<>(List.of(fresh));
        if (name.equals(PackageManifest.AGENT_PACKAGE)) {
            installed.packages(name).stream()
                    .filter(unpacked -> unpacked.sha256().equals(runningAgentSha256()) && !unpacked.equals(fresh))
                    .forEach(packages::add);
        } else {
            var _ = load(fresh);
        }
        installed.setPackages(name, packages);
        log.info("Installed {} of {}", fresh.manifest().title(), item.vendor());
        reconcilePackages();
    }

    /** @throws IllegalArgumentException if the package cannot run in this agent */
    private Method load(Unpacked unpacked) {
        Method known = methodsBySha256.get(unpacked.sha256());
        if (known != null) {
            return known;
        }
        String name = unpacked.manifest().name();
        methods.requireFree(name);
        if (unpacked.manifest().code() instanceof PackageManifest.Confined
                && methods.builtIn(name).isPresent()) {
            throw PackageMethodFactory.builtInNameError();
        }
        Method method = PackageMethodFactory.create(unpacked, host, tls.folder());
        methodsBySha256.put(unpacked.sha256(), method);
        return method;
    }

    /** Uninstalls the packages that the statements no longer allow, and registers the methods of the rest. */
    private void reconcilePackages() throws IOException {
        activePackages.clear();
        Map<String, Method> pushed = new LinkedHashMap<>();
        for (String name : installed.methodNames()) {
            removeDisallowed(name);
            if (name.equals(PackageManifest.AGENT_PACKAGE)) {
                continue;
            }
            for (Unpacked unpacked : installed.packages(name)) {
                try {
                    if (installed.supersedesBuiltIn(
                            unpacked, methods.builtIn(name).map(Method::version).orElse(""))) {
                        pushed.put(unpacked.sha256(), load(unpacked));
                        activePackages.put(name, unpacked);
                    }
                } catch (IllegalArgumentException e) {
                    log.warn("Removed {}: {}", unpacked.manifest().title(), e.getMessage());
                    installed.setPackages(name, List.of());
                }
            }
        }
        methods.replacePushedMethods(pushed);
        methodsBySha256.keySet().retainAll(pushed.keySet());
        if (supervision.isPresent() && jobs.isIdle()) {
            installed.deleteUnused(runningAgentSha256());
        }
        restartIfDue();
    }

    private void removeDisallowed(String name) throws IOException {
        List<Unpacked> kept = new ArrayList<>();
        for (Unpacked unpacked : installed.packages(name)) {
            if (isAllowed(unpacked)) {
                kept.add(unpacked);
            } else {
                log.info(
                        "Removed {}: it is withdrawn, or not trusted",
                        unpacked.manifest().title());
            }
        }
        if (!kept.equals(installed.packages(name))) {
            installed.setPackages(name, kept);
        }
    }

    private boolean isAllowed(Unpacked unpacked) {
        PackageManifest manifest = unpacked.manifest();
        try {
            return !installed.rollout(manifest.name()).mustUninstall(client, manifest.version())
                    && PackageFile.isSignedBy(unpacked.folder(), installed.vendorKeys(manifest.vendor()));
        } catch (IOException e) {
            return false; // a node will push it again
        }
    }

    /** If a different agent version is installed, restarts into it as soon as no job is running. */
    private void restartIfDue() {
        String due = installed
                .newestUsableAgent()
                .filter(unpacked ->
                        !runningAgentSha256().isEmpty() || installed.supersedesBuiltIn(unpacked, host.version()))
                .map(Unpacked::sha256)
                .orElse("");
        if (supervision.isEmpty() || restarting || due.equals(runningAgentSha256())) {
            return;
        }
        if (jobs.stopIfIdle()) {
            restarting = true;
            supervision.get().restart().run();
        } else if (!retryScheduled) {
            retryScheduled = true;
            CompletableFuture.delayedExecutor(RESTART_RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS)
                    .execute(this::retryRestart);
        }
    }

    private synchronized void retryRestart() {
        retryScheduled = false;
        restartIfDue();
    }
}
