package io.holdfast.objectstore;

import io.holdfast.chunk.bucket.AccessKeySource;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ObjectLockEnabled;
import software.amazon.awssdk.services.s3.model.ObjectLockRetention;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.utils.Md5Utils;

/** A {@link Bucket} over the S3 protocol. Objects larger than {@link #PART_BYTES} are uploaded in parallel parts. */
final class S3Bucket implements Bucket {
    private static final int MAX_CONCURRENT_PARTS = 4;

    /** Enough for the sixteen parts that a vault has in flight, on a 1 Mbit/s link. */
    private static final Duration PART_TIMEOUT = Duration.ofMinutes(20);

    private static final int BAD_REQUEST = 400;
    private static final int PRECONDITION_FAILED = 412;
    private static final int RANGE_NOT_SATISFIABLE = 416;
    private static final int NOT_IMPLEMENTED = 501;
    private static final Duration MAX_CLOCK_SKEW = Duration.ofSeconds(2);
    private static final Set<String> NOT_FOUND_CODES = Set.of("NoSuchKey", "NoSuchVersion");
    private static final Set<String> NO_LOCK_CODES = Set.of(
            "ObjectLockConfigurationNotFoundError", "ObjectLockConfigurationNotFound", "NoSuchObjectLockConfiguration");

    private interface Call<T> {
        T run() throws IOException;
    }

    /** Whether the bucket keeps versions, and whether it can lock them. */
    private record Kind(boolean versions, boolean locks) {}

    private final S3Client s3;
    private final BucketSettings settings;
    private final String bucketName;
    private final String proxyNote;
    private final S3RequestMeter meter;

    private volatile @Nullable Kind features;
    private volatile boolean conditionalPuts = true;
    private volatile boolean listsWrittenIds = true;

    /** @param proxyNote follows the location in messages; empty without a proxy */
    S3Bucket(S3Client s3, BucketSettings settings, S3RequestMeter meter, String proxyNote) {
        this.proxyNote = proxyNote;
        this.s3 = s3;
        this.settings = settings;
        this.bucketName = settings.location().bucket();
        this.meter = meter;
    }

    /**
     * Runs a request and translates its errors.
     *
     * @param action completes the message "Could not ... LOCATION"
     * @param permission the IAM permission that the request needs
     */
    private <T> T call(String action, String permission, Call<T> call) throws IOException {
        try {
            return call.run();
        } catch (RuntimeException e) {
            if (e instanceof S3Exception answer && NOT_FOUND_CODES.contains(S3ErrorMessages.errorCode(answer))) {
                throw new NoSuchFileException("is gone from " + settings.location());
            }
            meter.recordFailure();
            // Omit the cause, so that the server's full response is never logged.
            throw new IOException("Could not %s %s: %s"
                    .formatted(
                            action, settings.location() + proxyNote, S3ErrorMessages.explain(e, settings, permission)));
        }
    }

    private String fullKey(String key) {
        return settings.location().key(key);
    }

    /** Returns the version id to send, or null. Maps from release 0.2 may have ids from an unversioned bucket. */
    private @Nullable String requestVersionId(String version) throws IOException {
        return version.equals(LATEST_VERSION) || !features().versions() ? null : version;
    }

    /** The version of a new object. R2 and Garage return an id although they keep no versions. */
    private String newObjectVersion(String id) throws IOException {
        return listsWrittenIds ? versionOrLatest(requestVersionId(id)) : LATEST_VERSION;
    }

    private static String versionOrLatest(@Nullable String id) {
        return Objects.requireNonNullElse(id, LATEST_VERSION);
    }

    // ---- capabilities

    private Kind features() throws IOException {
        Kind known = features;
        return known == null ? fetchFeatures() : known;
    }

    /** The bucket's owner can switch on versioning and object lock at any time. */
    private Kind fetchFeatures() throws IOException {
        boolean versions = call("use", "s3:GetBucketVersioning", this::keepsVersions);
        boolean locks = versions && call("use", "s3:GetBucketObjectLockConfiguration", this::canLock);
        Kind now = new Kind(versions, locks);
        features = now;
        return now;
    }

    @Override
    public boolean hasObjectLock() throws IOException {
        return fetchFeatures().locks();
    }

    @Override
    public AccessKeySource keySource() {
        return settings.credentials().isPresent() ? AccessKeySource.FILE : AmbientCredentials.source();
    }

    private boolean keepsVersions() {
        try {
            return s3.getBucketVersioning(r -> r.bucket(bucketName)).status() != null;
        } catch (S3Exception e) {
            return falseOrThrow(e.statusCode() == NOT_IMPLEMENTED, e);
        }
    }

    private boolean canLock() {
        try {
            var lock = s3.getObjectLockConfiguration(r -> r.bucket(bucketName)).objectLockConfiguration();
            return lock != null && lock.objectLockEnabled() == ObjectLockEnabled.ENABLED;
        } catch (S3Exception e) {
            return falseOrThrow(
                    e.statusCode() == NOT_IMPLEMENTED || NO_LOCK_CODES.contains(S3ErrorMessages.errorCode(e)), e);
        }
    }

    private static boolean falseOrThrow(boolean expected, S3Exception e) {
        if (expected) {
            return false;
        }
        throw e;
    }

    /** Some servers accept a conditional put but overwrite anyway, so the probe reads the object back. */
    @Override
    public Capabilities probe() throws IOException {
        boolean locks = hasObjectLock();
        String key = "probe/" + UUID.randomUUID();
        String id = call("write to", "s3:PutObject", () -> put(key, Payload.of(new byte[] {1}), false));
        boolean refused = call("write to", "s3:PutObject", () -> rejectsOverwrite(key));
        conditionalPuts = Arrays.equals(read(key, LATEST_VERSION, 0, 1), new byte[] {1}) && refused;
        List<Item> probes = new ArrayList<>();
        list(key, probes::add);
        if (features().versions()
                && probes.stream().anyMatch(probe -> probe.version().equals(LATEST_VERSION))) {
            var _ = delete(key, LATEST_VERSION);
            throw new IOException(
                    "Could not use "
                            + settings.location()
                            + ": it keeps versions, but lists them without ids, as Google Cloud Storage does. Use a bucket that has never had versioning");
        }
        listsWrittenIds = id.equals(LATEST_VERSION)
                || probes.isEmpty()
                || probes.stream().anyMatch(probe -> probe.version().equals(id));
        for (Item probe : probes) {
            var _ = delete(probe.key(), probe.version());
        }
        return new Capabilities(conditionalPuts, locks);
    }

    private boolean rejectsOverwrite(String key) throws IOException {
        try {
            var _ = put(key, Payload.of(new byte[] {2}), true);
            return false;
        } catch (S3Exception e) {
            return e.statusCode() == PRECONDITION_FAILED
                    || falseOrThrow(e.statusCode() == NOT_IMPLEMENTED || e.statusCode() == BAD_REQUEST, e);
        }
    }

    // ---- writing

    @Override
    public String create(String key, long bytes, Content source) throws IOException {
        return call("write to", "s3:PutObject", () -> {
            try {
                return newObjectVersion(
                        bytes > PART_BYTES
                                ? putInParts(key, bytes, source)
                                : put(key, Payload.of(source, 0, bytes), conditionalPuts));
            } catch (S3Exception e) {
                if (e.statusCode() != PRECONDITION_FAILED) {
                    throw e;
                }
                HeadObjectResponse existing =
                        s3.headObject(r -> r.bucket(bucketName).key(fullKey(key)));
                return requireSameContent(key, existing, bytes, source);
            }
        });
    }

    /**
     * Returns the version of an existing object if it has this content. It may come from an attempt whose response was lost, or
     * from an attacker who guessed the key.
     */
    private String requireSameContent(String key, HeadObjectResponse existing, long bytes, Content source)
            throws IOException {
        String version = newObjectVersion(versionOrLatest(existing.versionId()));
        if (existing.contentLength() != bytes || !source.matches(this, key, version, bytes)) {
            throw new KeyExists(fullKey(key));
        }
        return version;
    }

    @Override
    public void replace(String key, byte[] bytes) throws IOException {
        var _ = call("write to", "s3:PutObject", () -> put(key, Payload.of(bytes), false));
    }

    private String put(String key, Payload payload, boolean onlyNew) throws IOException {
        String md5 = payload.md5();
        String id = s3.putObject(
                        r -> r.bucket(bucketName)
                                .key(fullKey(key))
                                .contentMD5(md5)
                                .ifNoneMatch(onlyNew ? "*" : null),
                        payload.body())
                .versionId();
        meter.bytesWritten.addAndGet(payload.length());
        return versionOrLatest(id);
    }

    /** The body of one request. */
    private record Payload(Supplier<InputStream> streams, int length) {
        static Payload of(Content source, long offset, long bytes) throws IOException {
            return new Payload(source.partStreams(offset, bytes), Bucket.partLength(offset, bytes));
        }

        static Payload of(byte[] bytes) {
            return new Payload(() -> new ByteArrayInputStream(bytes), bytes.length);
        }

        RequestBody body() {
            return RequestBody.fromContentProvider(streams::get, length, "application/octet-stream");
        }

        String md5() throws IOException {
            return Md5Utils.md5AsBase64(streams.get());
        }
    }

    private String putInParts(String key, long bytes, Content source) throws IOException {
        String upload = s3.createMultipartUpload(r -> r.bucket(bucketName).key(fullKey(key)))
                .uploadId();
        try {
            List<CompletedPart> parts = sendParts(key, upload, bytes, source);
            return versionOrLatest(s3.completeMultipartUpload(r -> r.bucket(bucketName)
                            .key(fullKey(key))
                            .uploadId(upload)
                            .ifNoneMatch(conditionalPuts ? "*" : null)
                            .multipartUpload(all -> all.parts(parts)))
                    .versionId());
        } catch (IOException | RuntimeException e) {
            try {
                s3.abortMultipartUpload(
                        r -> r.bucket(bucketName).key(fullKey(key)).uploadId(upload));
            } catch (RuntimeException left) {
                // The parts remain until a lifecycle rule removes them; see docs/storage.md.
            }
            throw e;
        }
    }

    private List<CompletedPart> sendParts(String key, String upload, long bytes, Content source) throws IOException {
        List<Future<CompletedPart>> future = new ArrayList<>();
        List<CompletedPart> parts = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (long at = 0; at < bytes; at += PART_BYTES) {
                if (future.size() - parts.size() == MAX_CONCURRENT_PARTS) {
                    parts.add(await(future.get(parts.size())));
                }
                Payload part = Payload.of(source, at, bytes);
                int number = future.size() + 1;
                future.add(threads.submit(() -> sendPart(key, upload, number, part)));
            }
            while (parts.size() < future.size()) {
                parts.add(await(future.get(parts.size())));
            }
            return parts;
        }
    }

    private CompletedPart sendPart(String key, String upload, int number, Payload part) throws IOException {
        String md5 = part.md5();
        String tag = s3.uploadPart(
                        r -> r.bucket(bucketName)
                                .key(fullKey(key))
                                .uploadId(upload)
                                .partNumber(number)
                                .contentMD5(md5)
                                .overrideConfiguration(slow -> slow.apiCallAttemptTimeout(PART_TIMEOUT)),
                        part.body())
                .eTag();
        meter.bytesWritten.addAndGet(part.length());
        return CompletedPart.builder().partNumber(number).eTag(tag).build();
    }

    private static <T> T await(Future<T> future) throws IOException {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException why ? why : new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }

    // ---- reading

    @Override
    public byte[] read(String key, String version, long offset, int length) throws IOException {
        String id = requestVersionId(version);
        String range = "bytes=" + offset + "-" + (offset + length - 1);
        return call("read from", id == null ? "s3:GetObject" : "s3:GetObjectVersion", () -> {
            try {
                return s3.getObject(
                        r -> r.bucket(bucketName)
                                .key(fullKey(key))
                                .versionId(id)
                                .range(range),
                        (answer, in) -> readRangeBody(answer, in, offset, length));
            } catch (S3Exception e) {
                if (e.statusCode() == RANGE_NOT_SATISFIABLE) {
                    return new byte[0];
                }
                throw e;
            }
        });
    }

    /** Has a truncated or wrong-range response retried, so that it is not mistaken for a damaged object. */
    private byte[] readRangeBody(GetObjectResponse answer, AbortableInputStream in, long offset, int maxBytes) {
        long length = Objects.requireNonNullElse(answer.contentLength(), -1L);
        String range = Objects.requireNonNullElse(answer.contentRange(), "bytes 0-");
        try {
            if (length >= 0 && length <= maxBytes && range.startsWith("bytes " + offset + "-")) {
                byte[] bytes = new byte[(int) length];
                int read = in.readNBytes(bytes, 0, bytes.length);
                meter.bytesRead.addAndGet(read);
                if (read == length) {
                    return bytes;
                }
            }
            in.abort();
            throw RetryableException.create("another range than was asked for");
        } catch (IOException e) {
            throw RetryableException.create("the answer breaks off", e);
        }
    }

    @Override
    public void list(String prefix, Consumer<Item> consumer) throws IOException {
        Kind known = features;
        // Object lock cannot be switched off, and nor can its versioning.
        boolean versions = (known != null && known.locks()) || fetchFeatures().versions();
        String permission = versions ? "s3:ListBucketVersions" : "s3:ListBucket";
        Marker at = Marker.NONE;
        while (true) {
            Marker from = at;
            Page page =
                    call("list", permission, () -> versions ? listVersions(prefix, from) : listObjects(prefix, from));
            page.items().forEach(consumer);
            if (!page.truncated()) {
                return;
            }
            at = page.next();
            if (at.isAbsent() || at.equals(from)) {
                throw new IOException("Could not list all of "
                        + settings.location()
                        + ": its server does not say where the next page begins"
                        + (versions ? ". With Google Cloud Storage, use a bucket that has never had versioning" : ""));
            }
        }
    }

    /** Where a page of a listing begins: a key and a version, or a continuation token as the key. */
    private record Marker(@Nullable String key, @Nullable String version) {
        static final Marker NONE = new Marker(null, null);

        boolean isAbsent() {
            return key == null || key.isEmpty();
        }
    }

    /** Used instead of the SDK's paginators, which without a marker repeat a page for ever, or end early. */
    private record Page(List<Item> items, boolean truncated, Marker next) {}

    private Page listVersions(String prefix, Marker from) {
        var page = s3.listObjectVersions(r -> r.bucket(bucketName)
                .prefix(fullKey(prefix))
                .keyMarker(from.key())
                .versionIdMarker(from.version()));
        return new Page(
                page.versions().stream()
                        .map(o -> new Item(
                                relativeKey(o.key()), versionOrLatest(o.versionId()), o.size(), o.lastModified()))
                        .toList(),
                Objects.requireNonNullElse(page.isTruncated(), false),
                new Marker(page.nextKeyMarker(), page.nextVersionIdMarker()));
    }

    private Page listObjects(String prefix, Marker from) {
        var page = s3.listObjectsV2(
                r -> r.bucket(bucketName).prefix(fullKey(prefix)).continuationToken(from.key()));
        Marker next = new Marker(page.nextContinuationToken(), null);
        return new Page(
                page.contents().stream()
                        .map(o -> new Item(relativeKey(o.key()), LATEST_VERSION, o.size(), o.lastModified()))
                        .toList(),
                !next.isAbsent() || Objects.requireNonNullElse(page.isTruncated(), false),
                next);
    }

    private String relativeKey(String fullKey) {
        return fullKey.substring(fullKey("").length());
    }

    // ---- locks

    @Override
    public void lock(String key, String version, Instant until) throws IOException {
        Optional<ObjectLockRetention> present = retention(key, version);
        Optional<Instant> longer =
                present.map(ObjectLockRetention::retainUntilDate).filter(end -> !end.isBefore(until));
        // A bucket's default retention may be in governance mode, which an administrator can
        // bypass.
        boolean isGoverned = present.filter(
                        lock -> lock.mode() == ObjectLockRetentionMode.GOVERNANCE && isLockActive(lock))
                .isPresent();
        if (longer.isPresent() && !isGoverned) {
            return;
        }
        String id = requestVersionId(version);
        ObjectLockRetention retention = ObjectLockRetention.builder()
                .mode(ObjectLockRetentionMode.COMPLIANCE)
                .retainUntilDate(longer.orElse(until))
                .build();
        var _ = call(
                "lock an object in",
                isGoverned ? "s3:PutObjectRetention and s3:BypassGovernanceRetention" : "s3:PutObjectRetention",
                () -> s3.putObjectRetention(r -> r.bucket(bucketName)
                        .key(fullKey(key))
                        .versionId(id)
                        .bypassGovernanceRetention(isGoverned ? Boolean.TRUE : null)
                        .retention(retention)));
    }

    private Optional<ObjectLockRetention> retention(String key, String version) throws IOException {
        String id = requestVersionId(version);
        return call("read a lock in", "s3:GetObjectRetention", () -> {
            try {
                return Optional.ofNullable(s3.getObjectRetention(r ->
                                        r.bucket(bucketName).key(fullKey(key)).versionId(id))
                                .retention())
                        .filter(lock -> lock.retainUntilDate() != null);
            } catch (S3Exception e) {
                if (NO_LOCK_CODES.contains(S3ErrorMessages.errorCode(e))) {
                    return Optional.empty();
                }
                throw e;
            }
        });
    }

    /** Asks for the lock first: a refusal does not say whether a lock or a permission is the reason. */
    @Override
    public boolean delete(String key, String version) throws IOException {
        String id = requestVersionId(version);
        try {
            if (features().locks()
                    && retention(key, version).filter(this::isLockActive).isPresent()) {
                return false;
            }
            var _ = call(
                    "delete from",
                    id == null ? "s3:DeleteObject" : "s3:DeleteObjectVersion",
                    () -> s3.deleteObject(
                            r -> r.bucket(bucketName).key(fullKey(key)).versionId(id)));
        } catch (NoSuchFileException e) {
            // Already deleted.
        }
        return true;
    }

    private boolean isLockActive(ObjectLockRetention lock) {
        return lock.retainUntilDate().plus(MAX_CLOCK_SKEW).isAfter(Instant.now());
    }

    @Override
    public Traffic traffic() {
        return meter.traffic();
    }

    @Override
    public void close() {
        s3.close();
    }
}
