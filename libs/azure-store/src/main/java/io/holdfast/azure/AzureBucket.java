package io.holdfast.azure;

import com.azure.core.util.BinaryData;
import com.azure.core.util.Context;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.models.BlobItem;
import com.azure.storage.blob.models.BlobRange;
import com.azure.storage.blob.models.BlobRequestConditions;
import com.azure.storage.blob.models.BlobStorageException;
import com.azure.storage.blob.models.ListBlobsOptions;
import com.azure.storage.blob.options.BlockBlobCommitBlockListOptions;
import com.azure.storage.blob.options.BlockBlobSimpleUploadOptions;
import com.azure.storage.blob.options.BlockBlobStageBlockOptions;
import com.azure.storage.blob.specialized.BlockBlobClient;
import io.holdfast.chunk.bucket.AccessKeySource;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.standard.BucketLocation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Gatherers;

/** A {@link Bucket} of block blobs. It uses neither versions nor immutability, so every version is {@link #LATEST_VERSION}. */
final class AzureBucket implements Bucket {
    private static final int MAX_CONCURRENT_BLOCKS = 4;
    private static final int RANGE_NOT_SATISFIABLE = 416;
    private static final int MAX_READ_ATTEMPTS = 3;
    private static final Set<String> ALREADY_EXISTS_CODES = Set.of("BlobAlreadyExists", "ConditionNotMet");

    private interface Call<T> {
        T run(BlobContainerClient container) throws IOException;
    }

    /** Blocks are on the heap, so only two uploads have any at a time. */
    private final Semaphore waves = new Semaphore(2, true);

    private final AzureConnection connection;
    private final BucketLocation location;
    private final AtomicLong bytesWritten = new AtomicLong();
    private final AtomicLong bytesRead = new AtomicLong();

    AzureBucket(AzureConnection connection, BucketLocation location) {
        this.connection = connection;
        this.location = location;
    }

    /**
     * Runs a request and translates its errors.
     *
     * @param action completes the message "Could not ... LOCATION"
     */
    private <T> T call(String action, Call<T> call) throws IOException {
        BlobContainerClient container;
        try {
            container = connection.container();
        } catch (IOException e) {
            throw error(action, String.valueOf(e.getMessage()));
        }
        try {
            return call.run(container);
        } catch (RuntimeException e) {
            if (e instanceof BlobStorageException answer
                    && AzureConnection.errorCode(answer).equals("BlobNotFound")) {
                throw new NoSuchFileException("is gone from " + location);
            }
            throw error(action, connection.explain(e));
        }
    }

    /** Omits the cause, so that the request's URL is never logged. */
    private IOException error(String action, String reason) {
        return new IOException("Could not %s %s: %s".formatted(action, location, reason));
    }

    private BlockBlobClient blob(BlobContainerClient container, String key) {
        return container.getBlobClient(location.key(key)).getBlockBlobClient();
    }

    @Override
    public Capabilities probe() throws IOException {
        String key = "probe/" + UUID.randomUUID();
        var _ = create(key, 1, Content.of(new byte[] {1}));
        boolean conditional = false;
        try {
            var _ = create(key, 1, Content.of(new byte[] {2}));
        } catch (KeyExists expected) {
            conditional = true;
        }
        list(key, _ -> {});
        var _ = delete(key, LATEST_VERSION);
        return new Capabilities(conditional, false);
    }

    @Override
    public boolean hasObjectLock() {
        return false;
    }

    @Override
    public AccessKeySource keySource() {
        return AccessKeySource.FILE;
    }

    @Override
    public String create(String key, long bytes, Content source) throws IOException {
        BlobRequestConditions onlyNew = new BlobRequestConditions().setIfNoneMatch("*");
        return call("write to", container -> {
            try {
                if (bytes > PART_BYTES) {
                    putInBlocks(blob(container, key), bytes, source, onlyNew);
                } else {
                    put(blob(container, key), source.part(0, bytes), onlyNew);
                }
            } catch (BlobStorageException e) {
                if (!ALREADY_EXISTS_CODES.contains(AzureConnection.errorCode(e))) {
                    throw e;
                }
                // An earlier attempt may have succeeded although its response was lost.
                requireSameContent(key, blob(container, key).getProperties().getBlobSize(), bytes, source);
            }
            return LATEST_VERSION;
        });
    }

    private void requireSameContent(String key, long existingBytes, long bytes, Content source) throws IOException {
        if (existingBytes != bytes || !source.matches(this, key, LATEST_VERSION, bytes)) {
            throw new KeyExists(location.key(key));
        }
    }

    @Override
    public void replace(String key, byte[] bytes) throws IOException {
        var _ = call("write to", container -> put(blob(container, key), bytes, new BlobRequestConditions()));
    }

    private long put(BlockBlobClient blob, byte[] bytes, BlobRequestConditions conditions) {
        blob.uploadWithResponse(
                new BlockBlobSimpleUploadOptions(BinaryData.fromBytes(bytes))
                        .setContentMd5(md5(bytes))
                        .setRequestConditions(conditions),
                null,
                Context.NONE);
        return bytesWritten.addAndGet(bytes.length);
    }

    /** Needs no cleanup on failure: Azure discards uncommitted blocks after a week. */
    private void putInBlocks(BlockBlobClient blob, long bytes, Content source, BlobRequestConditions conditions)
            throws IOException {
        List<String> ids = new ArrayList<>();
        for (long at = 0; at < bytes; ) {
            waves.acquireUninterruptibly();
            try {
                List<byte[]> blocks = new ArrayList<>();
                for (; at < bytes && blocks.size() < MAX_CONCURRENT_BLOCKS; at += PART_BYTES) {
                    blocks.add(source.part(at, bytes));
                }
                blocks.stream()
                        .gather(Gatherers.mapConcurrent(MAX_CONCURRENT_BLOCKS, block -> stageBlock(blob, block)))
                        .forEach(ids::add);
            } finally {
                waves.release();
            }
        }
        blob.commitBlockListWithResponse(
                new BlockBlobCommitBlockListOptions(ids).setRequestConditions(conditions), null, Context.NONE);
    }

    /** @return the block's id, which no other upload to this blob has */
    private String stageBlock(BlockBlobClient blob, byte[] block) {
        String id =
                Base64.getEncoder().encodeToString(UUID.randomUUID().toString().getBytes(StandardCharsets.US_ASCII));
        blob.stageBlockWithResponse(
                new BlockBlobStageBlockOptions(id, BinaryData.fromBytes(block)).setContentMd5(md5(block)),
                null,
                Context.NONE);
        bytesWritten.addAndGet(block.length);
        return id;
    }

    private static byte[] md5(byte[] bytes) {
        try {
            return MessageDigest.getInstance("MD5").digest(bytes);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public byte[] read(String key, String version, long offset, int length) throws IOException {
        return call("read from", container -> {
            for (int tries = 1; ; tries++) {
                try {
                    return readRange(blob(container, key), offset, length);
                } catch (BlobStorageException e) {
                    if (e.getStatusCode() != RANGE_NOT_SATISFIABLE) {
                        throw e;
                    }
                    return new byte[0];
                } catch (WrongRange e) {
                    if (tries == MAX_READ_ATTEMPTS) {
                        throw e;
                    }
                }
            }
        });
    }

    /** A truncated or wrong-range response, which must not be mistaken for a damaged object. */
    private static final class WrongRange extends RuntimeException {}

    private byte[] readRange(BlockBlobClient blob, long offset, int length) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(Math.min(length, PART_BYTES));
        var headers = blob.downloadStreamWithResponse(
                        bytes, new BlobRange(offset, (long) length), null, null, false, null, Context.NONE)
                .getDeserializedHeaders();
        bytesRead.addAndGet(bytes.size());
        if (bytes.size() > length
                || !String.valueOf(headers.getContentRange())
                        .startsWith("bytes %d-%d/".formatted(offset, offset + bytes.size() - 1))) {
            throw new WrongRange();
        }
        return bytes.toByteArray();
    }

    @Override
    public void list(String prefix, Consumer<Item> consumer) throws IOException {
        ListBlobsOptions options = new ListBlobsOptions().setPrefix(location.key(prefix));
        Iterator<BlobItem> blobs =
                call("list", container -> container.listBlobs(options, null).iterator());
        while (call("list", _ -> blobs.hasNext())) {
            BlobItem blob = blobs.next();
            consumer.accept(new Item(
                    blob.getName().substring(location.key("").length()),
                    LATEST_VERSION,
                    blob.getProperties().getContentLength(),
                    blob.getProperties().getLastModified().toInstant()));
        }
    }

    @Override
    public void lock(String key, String version, Instant until) throws IOException {
        throw error("lock an object in", "Holdfast sets no locks in Azure");
    }

    @Override
    public boolean delete(String key, String version) throws IOException {
        try {
            var _ = call(
                    "delete from",
                    container -> blob(container, key).deleteWithResponse(null, null, null, Context.NONE));
        } catch (NoSuchFileException e) {
            // Already deleted.
        }
        return true;
    }

    @Override
    public Traffic traffic() {
        return new Traffic(connection.requests.get(), connection.failures.get(), bytesWritten.get(), bytesRead.get());
    }

    @Override
    public void close() {
        // The JDK shuts down an HTTP client once it is unreachable.
    }
}
