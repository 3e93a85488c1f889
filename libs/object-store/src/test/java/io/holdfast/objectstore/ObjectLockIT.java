package io.holdfast.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Samples;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketContractTest;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.folder.BucketRecovery;
import io.holdfast.chunk.folder.BucketSettingsFile;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.folder.StoreReader;
import io.holdfast.common.Waits;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.PolicyResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** The contract at a server with versions and object lock, and a thief who has the bucket's key. Needs {@code minio}. */
class ObjectLockIT extends BucketContractTest {
    private static S3Server server;

    @BeforeAll
    static void start(@TempDir Path temp) throws Exception {
        server = S3Server.minio(temp);
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    protected Bucket open() throws IOException {
        return S3Server.OPENER.open(server.settings());
    }

    @Override
    protected boolean locks() {
        return true;
    }

    @Test
    void locksHold() throws IOException {
        aLockKeepsItsVersionAndNeverGetsShorter();
    }

    @Test
    void versioningThatIsSwitchedOnLaterIsNoticed() throws IOException {
        try (S3Client owner = server.client()) {
            owner.createBucket(r -> r.bucket("later"));
            bucket.close();
            bucket = S3Server.OPENER.open(
                    BucketSettings.parse(server.settings().text().replace("s3://backups", "s3://later")));
            assertThat(bucket.probe().locks()).isFalse();
            String before = create("packs/a", "a");
            owner.putBucketVersioning(r -> r.bucket("later").versioningConfiguration(v -> v.status("Enabled")));
            String unnoticed = create("packs/b", "b");
            assertThat(list("")).hasSize(2);
            String after = create("packs/c", "c");

            assertThat(list("").getLast().version()).isEqualTo(after).isNotEqualTo(Bucket.LATEST_VERSION);
            assertThat(read("packs/a", before, 0, 1) + read("packs/b", unnoticed, 0, 1))
                    .isEqualTo("ab");
            for (Bucket.Item item : list("")) {
                assertThat(bucket.delete(item.key(), item.version())).isTrue();
            }
            assertThat(owner.listObjectVersions(r -> r.bucket("later")).versions())
                    .isEmpty();
        }
    }

    @Test
    void aLongerDefaultRetentionInGovernanceModeIsNoLock() throws IOException {
        try (S3Client owner = server.client()) {
            owner.createBucket(r -> r.bucket("governed").objectLockEnabledForBucket(true));
            owner.putObjectLockConfiguration(r -> r.bucket("governed")
                    .objectLockConfiguration(c -> c.objectLockEnabled("Enabled")
                            .rule(rule -> rule.defaultRetention(
                                    d -> d.mode("GOVERNANCE").days(30)))));
            bucket.close();
            bucket = S3Server.OPENER.open(
                    BucketSettings.parse(server.settings().text().replace("s3://backups", "s3://governed")));
            String version = create("packs/a", "a");

            bucket.lock("packs/a", version, Instant.now().plus(Duration.ofDays(1)));

            String key = owner.listObjectVersions(r -> r.bucket("governed")).versions().stream()
                    .filter(v -> v.versionId().equals(version))
                    .findFirst()
                    .orElseThrow()
                    .key();
            assertThatThrownBy(() -> owner.deleteObject(r ->
                            r.bucket("governed").key(key).versionId(version).bypassGovernanceRetention(true)))
                    .isInstanceOf(S3Exception.class);
        }
    }

    @Test
    void idsThatNoListingHasAreNotKept() throws IOException {
        try (FaultProxy proxy = new FaultProxy(server.port)) {
            FaultProxy.Fault madeUp =
                    (request, real) -> real.apply(request).replaceFirst("(?i)x-amz-version-id: ", "$0made-up-");
            proxy.next.addAll(Collections.nCopies(30, madeUp));
            bucket.close();
            bucket = S3Server.OPENER.open(
                    BucketSettings.parse(server.settings().text().replace(":" + server.port, ":" + proxy.port())));
            assertThat(bucket.probe().locks()).isTrue();

            assertThat(read("a", create("a", "abc"), 0, 3)).isEqualTo("abc");
        }
    }

    @Test
    void aLockedBackupOutlivesItsMachineAndAThief(@TempDir Path temp) throws Exception {
        BucketSettings settings =
                BucketSettings.parse(server.settings().text().replace("tailSeconds 3600", "tailSeconds 1"));
        List<byte[]> frames = new ArrayList<>(Samples.pieceFrames(1, 30));
        PieceHeader header = PieceHeader.parse(frames.removeLast());
        CatalogRecord record = header.record();
        Map<String, String> fields = new TreeMap<>(record.optional());
        fields.put(PolicyResource.LOCK, "P30D");
        byte[] piece = Samples.like(header, record.with(record.sizeBytes(), fields), false)
                .frame();
        Path folder = temp.resolve("store");
        BucketSettingsFile.attach(folder, settings, Bucket.Opener.INSTALLED);
        Files.writeString(folder.resolve(FolderChunkStore.STATE_FILE_PREFIX), "the record");
        try (FolderChunkStore store = FolderChunkStore.open(folder, new FolderChunkStore.Options(9000));
                S3Client thief = server.client()) {
            for (byte[] frame : frames) {
                store.append(Samples.SESSION, frame, 0, frame.length);
            }
            assertThat(store.commitPiece(Samples.SESSION, piece)).isEmpty();
            store.bucketUploader().orElseThrow().start(System.out::println);
            // The record is locked last.
            Waits.await()
                    .pollInterval(Duration.ofMillis(100))
                    .failFast(() -> assertThat(store.bucketUploader()
                                    .orElseThrow()
                                    .status()
                                    .trouble())
                            .isEmpty())
                    .until(() -> versions(thief, settings, "record/").stream().anyMatch(v -> isLocked(thief, v)));
            assertThat(versions(thief, settings, "packs/")).hasSizeGreaterThan(4);
            for (ObjectVersion v : versions(thief, settings, "packs/")) {
                assertThatThrownBy(() -> thief.deleteObject(r -> r.bucket("backups")
                                .key(v.key())
                                .versionId(v.versionId())
                                .bypassGovernanceRetention(true)))
                        .isInstanceOf(S3Exception.class);
                thief.putObject(r -> r.bucket("backups").key(v.key()), RequestBody.fromString("pay"));
                thief.deleteObject(r -> r.bucket("backups").key(v.key()));
            }
            assertThat(store.read(Samples.id(frames.getFirst()))).isEqualTo(frames.getFirst());
        }
        Path other = temp.resolve("other");
        assertThat(BucketRecovery.fetchInto(other, settings, Instant.MAX, Bucket.Opener.INSTALLED)
                        .problems())
                .isEmpty();
        assertThat(other.resolve(FolderChunkStore.STATE_FILE_PREFIX)).hasContent("the record");
        try (StoreReader reader = new StoreReader(other)) {
            assertThat(reader.pieces()).containsExactly(Samples.id(piece));
            for (byte[] frame : frames) {
                assertThat(reader.read(Samples.id(frame))).isEqualTo(frame);
            }
        }
    }

    private static List<ObjectVersion> versions(S3Client s3, BucketSettings at, String prefix) {
        return s3.listObjectVersions(
                        r -> r.bucket("backups").prefix(at.location().key(prefix)))
                .versions();
    }

    private static boolean isLocked(S3Client s3, ObjectVersion v) {
        try {
            return s3.headObject(r -> r.bucket("backups").key(v.key()).versionId(v.versionId()))
                            .objectLockRetainUntilDate()
                    != null;
        } catch (S3Exception deletedMeanwhile) {
            return false;
        }
    }
}
