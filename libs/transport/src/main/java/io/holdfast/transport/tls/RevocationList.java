package io.holdfast.transport.tls;

import io.holdfast.common.DurableFile;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The revocations known to this process, in an append-only file of signed lines ({@link Revocation}), so that they survive a
 * restart even if no node is reachable. Thread-safe.
 */
public final class RevocationList implements RevocationLookup {
    /** A revocation dated further ahead is ignored, since it would also revoke every certificate issued until then. */
    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(10);

    private static final String AGENT_PREFIX = PeerIdentity.AGENT_ROLE + "/";
    private static final int MAX_REVOCATIONS = 20_000;
    private static final Logger log = LoggerFactory.getLogger(RevocationList.class);

    private final Path file;
    private final TlsMaterial tls;
    private volatile Snapshot snapshot = new Snapshot(Map.of(), List.of());
    private volatile long version;
    private volatile boolean current = true;
    private volatile Predicate<String> isClient = _ -> true;

    private record Snapshot(Map<String, Instant> until, List<Revocation> all) {}

    private RevocationList(Path file, TlsMaterial tls) {
        this.file = file;
        this.tls = tls;
    }

    /**
     * Loads the file, or starts empty if it is missing. Invalid lines are logged and skipped, since the cluster state restores
     * them and a damaged file must not prevent startup.
     *
     * @param tls verifies the signing operators
     */
    public static RevocationList open(Path file, TlsMaterial tls) throws IOException {
        RevocationList list = new RevocationList(file, tls);
        if (!Files.notExists(file)) {
            list.snapshot = list.merge(Files.readAllLines(file, StandardCharsets.US_ASCII), false);
        }
        return list;
    }

    /**
     * Durably adds the new revocations among these lines. Invalid lines are logged and skipped.
     *
     * @return whether anything was added
     */
    public synchronized boolean addAll(Collection<String> lines) throws IOException {
        List<String> had = signedLines();
        if (had.containsAll(lines)) {
            return false;
        }
        Snapshot next = merge(lines, true);
        if (next.until().equals(snapshot.until())) {
            return false;
        }
        DurableFile.write(
                file,
                String.join("\n", next.all().stream().map(Revocation::text).toList())
                        .getBytes(StandardCharsets.US_ASCII));
        snapshot = next;
        version++;
        log.info("Revoked: {}", next.until());
        return true;
    }

    private Snapshot merge(Collection<String> lines, boolean rejectFuture) {
        Map<String, Instant> until = new TreeMap<>(snapshot.until());
        List<Revocation> all = new java.util.ArrayList<>(snapshot.all());
        for (String line : lines) {
            try {
                Revocation revocation =
                        Revocation.verify(line, tls.verifier(), tls.clock().instant());
                if (rejectFuture
                        && revocation.until().isAfter(tls.clock().instant().plus(MAX_CLOCK_SKEW))) {
                    log.warn("A revocation of {} for {} is ignored", revocation.subjects(), revocation.until());
                } else if (all.size() >= MAX_REVOCATIONS) {
                    log.warn("No more than {} revocations are kept", MAX_REVOCATIONS);
                } else if (revocation.subjects().stream().anyMatch(s -> isNewer(until, s, revocation.until()))) {
                    revocation.subjects().forEach(s -> until.merge(s, revocation.until(), RevocationList::later));
                    all.add(revocation);
                }
            } catch (CertificateException | FormatException e) {
                log.warn("{}", e.getMessage());
            }
        }
        all.removeIf(r -> r.subjects().stream().allMatch(s -> isSuperseded(until, s, r.until())));
        return new Snapshot(Map.copyOf(until), List.copyOf(all));
    }

    private static boolean isNewer(Map<String, Instant> until, String subject, Instant at) {
        Instant had = until.get(subject);
        return had == null || had.isBefore(at);
    }

    private static boolean isSuperseded(Map<String, Instant> until, String subject, Instant at) {
        Instant newest = until.get(subject);
        return newest != null && newest.isAfter(at);
    }

    private static Instant later(Instant a, Instant b) {
        return a.isAfter(b) ? a : b;
    }

    /** Returns the signed lines, for forwarding to other processes. */
    public List<String> signedLines() {
        return snapshot.all().stream().map(Revocation::text).toList();
    }

    /** Returns a digest that is equal for lists with the same effective revocations. */
    public String digest() {
        return Sha256.hex(new TreeMap<>(snapshot.until()).toString().getBytes(StandardCharsets.US_ASCII));
    }

    @Override
    public Optional<Instant> revokedUntil(String subject) {
        return Optional.ofNullable(snapshot.until().get(subject));
    }

    /**
     * Rejects agents of unknown clients, which nobody could revoke, while this list {@link #isCurrent}. Call again after a
     * client is removed, so that its connections are closed.
     *
     * @param clientExists whether the cluster state has a client id; evaluated on every call
     */
    public synchronized void setClientFilter(Predicate<String> clientExists) {
        isClient = clientExists;
        version++;
    }

    @Override
    public void check(String subject, Instant notBefore) throws CertificateException {
        RevocationLookup.super.check(subject, notBefore);
        if (current && subject.startsWith(AGENT_PREFIX) && !isClient.test(subject.substring(AGENT_PREFIX.length()))) {
            throw new CertificateException(
                    "Refused %s: this cluster has no such client. If it was removed by mistake, add it again"
                            .formatted(subject));
        }
    }

    @Override
    public long version() {
        return version;
    }

    @Override
    public boolean isCurrent() {
        return current;
    }

    /** Sets whether the list reflects the cluster state. Initially true. */
    public synchronized void setCurrent(boolean value) {
        current = value;
        notifyAll();
    }

    /** Waits until the list is current, or the timeout has passed. */
    public synchronized void awaitCurrent(Duration timeout) throws InterruptedException {
        long end = System.nanoTime() + timeout.toNanos();
        while (!current && end - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
        }
    }
}
