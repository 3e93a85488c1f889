package io.holdfast.objectstore;

import io.holdfast.chunk.bucket.AccessKeySource;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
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
    private static final int PARTS_SIDE_BY_SIDE = 4;
    private static final int BAD_REQUEST = 400;
    private static final int PRECONDITION_FAILED = 412;
    private static final int BEYOND_THE_END = 416;
    private static final int NOT_IMPLEMENTED = 501;
    private static final Duration CLOCKS_DIFFER = Duration.ofSeconds(2);
    private static final Set<String> ABSENT = Set.of("NoSuchKey", "NoSuchVersion");
    private static final Set<String> NO_LOCK =
            Set.of(
                    "ObjectLockConfigurationNotFoundError",
                    "ObjectLockConfigurationNotFound",
                    "NoSuchObjectLockConfiguration");

    private interface Call<T> {
        T run() throws IOException;
    }

    /** Whether the bucket keeps versions, and whether it can lock them. */
    private record Kind(boolean versions, boolean locks) {}

    private final S3Client s3;
    private final BucketSettings settings;
    private final String name;
    private final String route;
    private final S3RequestMeter meter;

    private volatile @Nullable Kind kind;
    private volatile boolean conditional = true;
    private volatile boolean listsWrittenIds = true;

    /** @param route follows the location in messages; empty without a proxy */
    S3Bucket(S3Client s3, BucketSettings settings, S3RequestMeter meter, String route) {
        this.route = route;
        this.s3 = s3;
        this.settings = settings;
        this.name = settings.location().bucket();
        this.meter = meter;
    }

    /**
     * Runs a request and translates its errors.
     *
     * @param action completes the message "Could not ... LOCATION"
     * @param permission the IAM permission that the request needs
     */
    private <T> T call(String what, String permission, Call<T> call) throws IOException {
        try {
            return call.run();
        } catch (RuntimeException e) {
            if (e instanceof S3Exception answer && ABSENT.contains(S3ErrorMessages.code(answer))) {
                throw new NoSuchFileException("is gone from " + settings.location());
            }
            meter.failed();
            // Omit the cause, so that the server's full response is never logged.
            throw new IOException(
                    "Could not %s %s: %s"
                            .formatted(
                                    what,
                                    settings.location() + route,
                                    S3ErrorMessages.why(e, settings, permission)));
        }
    }

    private String whole(String key) {
        return settings.location().key(key);
    }

    /** Returns the version id to send, or null. Maps from release 0.2 may have ids from an unversioned bucket. */
    private @Nullable String id(String version) throws IOException {
        return version.equals(NEWEST) || !kind().versions() ? null : version;
    }

    /** The version of a new object. R2 and Garage return an id although they keep no versions. */
    private String written(String id) throws IOException {
        return listsWrittenIds ? version(id(id)) : NEWEST;
    }

    private static String version(@Nullable String id) {
        return Objects.requireNonNullElse(id, NEWEST);
    }

    // ---- capabilities

    private Kind kind() throws IOException {
        Kind known = kind;
        return known == null ? askKind() : known;
    }

    /** The bucket's owner can switch on versioning and object lock at any time. */
    private Kind askKind() throws IOException {
        boolean versions = call("use", "s3:GetBucketVersioning", this::keepsVersions);
        boolean locks =
                versions && call("use", "s3:GetBucketObjectLockConfiguration", this::canLock);
        Kind now = new Kind(versions, locks);
        kind = now;
        return now;
    }

    @Override
    public boolean hasObjectLock() throws IOException {
        return askKind().locks();
    }

    @Override
    public AccessKeySource keySource() {
        return settings.credentials().isPresent()
                ? AccessKeySource.FILE
                : AmbientCredentials.source();
    }

    private boolean keepsVersions() {
        try {
            return s3.getBucketVersioning(r -> r.bucket(name)).status() != null;
        } catch (S3Exception e) {
            return falseIf(e.statusCode() == NOT_IMPLEMENTED, e);
        }
    }

    private boolean canLock() {
        try {
            var lock = s3.getObjectLockConfiguration(r -> r.bucket(name)).objectLockConfiguration();
            return lock != null && lock.objectLockEnabled() == ObjectLockEnabled.ENABLED;
        } catch (S3Exception e) {
            return falseIf(
                    e.statusCode() == NOT_IMPLEMENTED || NO_LOCK.contains(S3ErrorMessages.code(e)),
                    e);
        }
    }

    private static boolean falseIf(boolean expected, S3Exception e) {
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
        String id = call("write to", "s3:PutObject", () -> put(key, new byte[] {1}, false));
        boolean refused = call("write to", "s3:PutObject", () -> refusesToWriteOver(key));
        conditional = Arrays.equals(read(key, NEWEST, 0, 1), new byte[] {1}) && refused;
        List<Item> probes = new ArrayList<>();
        list(key, probes::add);
        if (kind().versions()
                && probes.stream().anyMatch(probe -> probe.version().equals(NEWEST))) {
            var _ = delete(key, NEWEST);
            throw new IOException(
                    "Could not use "
                            + settings.location()
                            + ": it keeps versions, but lists them without ids, as Google Cloud Storage does. Use a bucket that has never had versioning");
        }
        listsWrittenIds =
                id.equals(NEWEST)
                        || probes.isEmpty()
                        || probes.stream().anyMatch(probe -> probe.version().equals(id));
        for (Item probe : probes) {
            var _ = delete(probe.key(), probe.version());
        }
        return new Capabilities(conditional, locks);
    }

    private boolean refusesToWriteOver(String key) {
        try {
            var _ = put(key, new byte[] {2}, true);
            return false;
        } catch (S3Exception e) {
            return e.statusCode() == PRECONDITION_FAILED
                    || falseIf(
                            e.statusCode() == NOT_IMPLEMENTED || e.statusCode() == BAD_REQUEST, e);
        }
    }

    // ---- writing

    @Override
    public String create(String key, long bytes, Content source) throws IOException {
        return call(
                "write to",
                "s3:PutObject",
                () -> {
                    try {
                        return written(
                                bytes > PART_BYTES
                                        ? putInParts(key, bytes, source)
                                        : put(key, source.part(0, bytes), conditional));
                    } catch (S3Exception e) {
                        if (e.statusCode() != PRECONDITION_FAILED) {
                            throw e;
                        }
                        HeadObjectResponse there =
                                s3.headObject(r -> r.bucket(name).key(whole(key)));
                        return requireSame(key, there, bytes, source);
                    }
                });
    }

    /**
     * Returns the version of an existing object if it has this content. It may come from an attempt whose response was lost, or
     * from an attacker who guessed the key.
     */
    private String requireSame(String key, HeadObjectResponse there, long bytes, Content source)
            throws IOException {
        String version = written(version(there.versionId()));
        if (there.contentLength() != bytes || !source.matches(this, key, version, bytes)) {
            throw new KeyExists(whole(key));
        }
        return version;
    }

    @Override
    public void replace(String key, byte[] bytes) throws IOException {
        var _ = call("write to", "s3:PutObject", () -> put(key, bytes, false));
    }

    private String put(String key, byte[] bytes, boolean onlyNew) {
        String id =
                s3.putObject(
                                r ->
                                        r.bucket(name)
                                                .key(whole(key))
                                                .contentMD5(md5(bytes))
                                                .ifNoneMatch(onlyNew ? "*" : null),
                                body(bytes))
                        .versionId();
        meter.bytesWritten.addAndGet(bytes.length);
        return version(id);
    }

    /** Avoids the copy that {@link RequestBody#fromBytes} makes. */
    private static RequestBody body(byte[] bytes) {
        return RequestBody.fromContentProvider(
                () -> new ByteArrayInputStream(bytes), bytes.length, "application/octet-stream");
    }

    private static String md5(byte[] bytes) {
        return Base64.getEncoder().encodeToString(Md5Utils.computeMD5Hash(bytes));
    }

    private String putInParts(String key, long bytes, Content source) throws IOException {
        String upload = s3.createMultipartUpload(r -> r.bucket(name).key(whole(key))).uploadId();
        try {
            List<CompletedPart> parts = sendParts(key, upload, bytes, source);
            return version(
                    s3.completeMultipartUpload(r ->
                                    r.bucket(name)
                                            .key(whole(key))
                                            .uploadId(upload)
                                            .ifNoneMatch(conditional ? "*" : null)
                                            .multipartUpload(all -> all.parts(parts)))
                            .versionId());
        } catch (IOException | RuntimeException e) {
            try {
                s3.abortMultipartUpload(r -> r.bucket(name).key(whole(key)).uploadId(upload));
            } catch (RuntimeException left) {
                // The parts remain until a lifecycle rule removes them; see docs/object-storage.md.
            }
            throw e;
        }
    }

    private List<CompletedPart> sendParts(String key, String upload, long bytes, Content source)
            throws IOException {
        List<Future<CompletedPart>> coming = new ArrayList<>();
        List<CompletedPart> parts = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (long at = 0; at < bytes; at += PART_BYTES) {
                if (coming.size() - parts.size() == PARTS_SIDE_BY_SIDE) {
                    parts.add(await(coming.get(parts.size())));
                }
                byte[] part = source.part(at, bytes);
                int number = coming.size() + 1;
                coming.add(threads.submit(() -> sendPart(key, upload, number, part)));
            }
            while (parts.size() < coming.size()) {
                parts.add(await(coming.get(parts.size())));
            }
            return parts;
        }
    }

    private CompletedPart sendPart(String key, String upload, int number, byte[] part) {
        String tag =
                s3.uploadPart(
                                r ->
                                        r.bucket(name)
                                                .key(whole(key))
                                                .uploadId(upload)
                                                .partNumber(number)
                                                .contentMD5(md5(part)),
                                body(part))
                        .eTag();
        meter.bytesWritten.addAndGet(part.length);
        return CompletedPart.builder().partNumber(number).eTag(tag).build();
    }

    private static <T> T await(Future<T> coming) throws IOException {
        try {
            return coming.get();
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
        String id = id(version);
        return call(
                "read from",
                id == null ? "s3:GetObject" : "s3:GetObjectVersion",
                () -> {
                    try {
                        return s3.getObject(
                                r ->
                                        r.bucket(name)
                                                .key(whole(key))
                                                .versionId(id)
                                                .range(
                                                        "bytes="
                                                                + offset
                                                                + "-"
                                                                + (offset + length - 1)),
                                (answer, in) -> range(answer, in, offset, length));
                    } catch (S3Exception e) {
                        if (e.statusCode() == BEYOND_THE_END) {
                            return new byte[0];
                        }
                        throw e;
                    }
                });
    }

    /** Has a truncated or wrong-range response retried, so that it is not mistaken for a damaged object. */
    private byte[] range(GetObjectResponse answer, AbortableInputStream in, long offset, int most) {
        long length = Objects.requireNonNullElse(answer.contentLength(), -1L);
        String range = Objects.requireNonNullElse(answer.contentRange(), "bytes 0-");
        try {
            if (length >= 0 && length <= most && range.startsWith("bytes " + offset + "-")) {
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
    public void list(String prefix, Consumer<Item> each) throws IOException {
        boolean versions = askKind().versions();
        String permission = versions ? "s3:ListBucketVersions" : "s3:ListBucket";
        Marker at = Marker.NONE;
        while (true) {
            Marker from = at;
            Page page =
                    call(
                            "list",
                            permission,
                            () -> versions ? versions(prefix, from) : objects(prefix, from));
            page.items().forEach(each);
            if (!page.truncated()) {
                return;
            }
            at = page.next();
            if (at.isAbsent() || at.equals(from)) {
                throw new IOException(
                        "Could not list all of "
                                + settings.location()
                                + ": its server does not say where the next page begins"
                                + (versions
                                        ? ". With Google Cloud Storage, use a bucket that has never had versioning"
                                        : ""));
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

    private Page versions(String prefix, Marker from) {
        var page =
                s3.listObjectVersions(r ->
                        r.bucket(name)
                                .prefix(whole(prefix))
                                .keyMarker(from.key())
                                .versionIdMarker(from.version()));
        return new Page(
                page.versions().stream()
                        .map(o ->
                                new Item(
                                        below(o.key()),
                                        version(o.versionId()),
                                        o.size(),
                                        o.lastModified()))
                        .toList(),
                Objects.requireNonNullElse(page.isTruncated(), false),
                new Marker(page.nextKeyMarker(), page.nextVersionIdMarker()));
    }

    private Page objects(String prefix, Marker from) {
        var page =
                s3.listObjectsV2(
                        r -> r.bucket(name).prefix(whole(prefix)).continuationToken(from.key()));
        Marker next = new Marker(page.nextContinuationToken(), null);
        return new Page(
                page.contents().stream()
                        .map(o -> new Item(below(o.key()), NEWEST, o.size(), o.lastModified()))
                        .toList(),
                !next.isAbsent() || Objects.requireNonNullElse(page.isTruncated(), false),
                next);
    }

    private String below(String whole) {
        return whole.substring(whole("").length());
    }

    // ---- locks

    @Override
    public void lock(String key, String version, Instant until) throws IOException {
        if (lockedUntil(key, version).filter(end -> !end.isBefore(until)).isPresent()) {
            return;
        }
        String id = id(version);
        ObjectLockRetention retention =
                ObjectLockRetention.builder()
                        .mode(ObjectLockRetentionMode.COMPLIANCE)
                        .retainUntilDate(until)
                        .build();
        var _ =
                call(
                        "lock an object in",
                        "s3:PutObjectRetention",
                        () ->
                                s3.putObjectRetention(r ->
                                        r.bucket(name)
                                                .key(whole(key))
                                                .versionId(id)
                                                .retention(retention)));
    }

    private Optional<Instant> lockedUntil(String key, String version) throws IOException {
        String id = id(version);
        return call(
                "read a lock in",
                "s3:GetObjectRetention",
                () -> {
                    try {
                        return Optional.ofNullable(
                                        s3.getObjectRetention(r ->
                                                        r.bucket(name)
                                                                .key(whole(key))
                                                                .versionId(id))
                                                .retention())
                                .map(ObjectLockRetention::retainUntilDate);
                    } catch (S3Exception e) {
                        if (NO_LOCK.contains(S3ErrorMessages.code(e))) {
                            return Optional.empty();
                        }
                        throw e;
                    }
                });
    }

    /** Asks for the lock first: a refusal does not say whether a lock or a permission is the reason. */
    @Override
    public boolean delete(String key, String version) throws IOException {
        String id = id(version);
        try {
            if (kind().locks() && lockedUntil(key, version).filter(this::lasts).isPresent()) {
                return false;
            }
            var _ =
                    call(
                            "delete from",
                            id == null ? "s3:DeleteObject" : "s3:DeleteObjectVersion",
                            () ->
                                    s3.deleteObject(
                                            r -> r.bucket(name).key(whole(key)).versionId(id)));
        } catch (NoSuchFileException e) {
            // Already deleted.
        }
        return true;
    }

    private boolean lasts(Instant lock) {
        return lock.plus(CLOCKS_DIFFER).isAfter(Instant.now());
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
