package io.holdfast.chunk.bucket;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.bucket.Bucket.Content;
import io.holdfast.chunk.bucket.Bucket.Item;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a store expects of every {@link Bucket}. Each adapter has a test that extends this one. */
public abstract class BucketContractTest {
    protected Bucket bucket;

    /** An empty prefix. */
    protected abstract Bucket open() throws IOException;

    /** Whether that bucket has object lock. */
    protected abstract boolean locks();

    /** Whether the server keeps the condition of a put. */
    protected boolean conditionalPuts() {
        return true;
    }

    @BeforeEach
    void openBucket() throws IOException {
        bucket = open();
    }

    @AfterEach
    void closeBucket() {
        bucket.close();
    }

    protected String create(String key, String text) throws IOException {
        return bucket.create(key, text.length(), Content.of(text.getBytes(US_ASCII)));
    }

    protected String read(String key, String version, long offset, int length) throws IOException {
        return new String(bucket.read(key, version, offset, length), US_ASCII);
    }

    protected List<Item> list(String prefix) throws IOException {
        List<Item> items = new ArrayList<>();
        bucket.list(prefix, items::add);
        return items;
    }

    @Test
    void aProbeTellsWhatTheServerCanAndLeavesNothing() throws IOException {
        assertThat(bucket.probe()).isEqualTo(new Bucket.Capabilities(conditionalPuts(), locks()));
        assertThat(bucket.hasObjectLock()).isEqualTo(locks());
        assertThat(list("")).isEmpty();
    }

    @Test
    void aRangeEndsWhereItsObjectDoes() throws IOException {
        String version = create("packs/a", "abcdef");
        assertThat(read("packs/a", version, 1, 3)).isEqualTo("bcd");
        assertThat(read("packs/a", version, 4, 100)).isEqualTo("ef");
        assertThat(read("packs/a", version, 6, 1)).isEmpty();
    }

    @Test
    void onlyReplacingWritesOverAnObject() throws IOException {
        String version = create("OWNER", "first");
        assertThat(create("OWNER", "first")).isEqualTo(version);
        if (conditionalPuts()) {
            assertThatThrownBy(() -> create("OWNER", "other")).isInstanceOf(Bucket.KeyExists.class);
        }
        assertThat(read("OWNER", Bucket.LATEST_VERSION, 0, 9)).isEqualTo("first");
        bucket.replace("OWNER", "next".getBytes(US_ASCII));
        assertThat(read("OWNER", Bucket.LATEST_VERSION, 0, 9)).isEqualTo("next");
    }

    @Test
    void aLargeObjectArrivesWhole() throws IOException {
        byte[] bytes = new byte[5 * Bucket.PART_BYTES + 17];
        new Random(1).nextBytes(bytes);
        String version = bucket.create("large", bytes.length, Content.of(bytes));
        for (int at = Bucket.PART_BYTES - 9; at < bytes.length; at += Bucket.PART_BYTES) {
            assertThat(bucket.read("large", version, at, 20)).isEqualTo(Arrays.copyOfRange(bytes, at, at + 20));
        }
        assertThat(list("")).singleElement().extracting(Item::bytes).isEqualTo((long) bytes.length);
    }

    @Test
    void anObjectWhoseSourceFailsIsNotThere() throws IOException {
        Content failing = (offset, _) -> {
            if (offset >= Bucket.PART_BYTES) {
                throw new IOException("the disk");
            }
        };
        assertThatThrownBy(() -> bucket.create("half", Bucket.PART_BYTES + 9_000, failing))
                .hasMessage("the disk");
        assertThat(list("")).isEmpty();
    }

    @Test
    void objectsAreListedByKeyUntilTheyAreDeleted() throws IOException {
        String version = create("packs/b", "bb");
        create("packs/a", "a");
        create("record/c", "c");
        assertThat(list("packs/")).extracting(Item::key).containsExactly("packs/a", "packs/b");
        assertThat(list("packs/").getLast().version()).isEqualTo(version);
        assertThat(bucket.delete("packs/b", version)).isTrue();
        assertThat(bucket.delete("packs/b", version)).isTrue();
        assertThat(list("packs/")).extracting(Item::key).containsExactly("packs/a");
        assertThatThrownBy(() -> read("packs/b", version, 0, 1)).isInstanceOf(NoSuchFileException.class);
    }

    /** For the tests of servers that have locks. */
    protected void aLockKeepsItsVersionAndNeverGetsShorter() throws IOException {
        String version = create("packs/a", "mine");
        Instant now = Instant.ofEpochSecond(Instant.now().getEpochSecond());
        bucket.lock("packs/a", version, now.plusSeconds(3_600));
        bucket.lock("packs/a", version, now.plusSeconds(7_200));
        bucket.lock("packs/a", version, now.minusSeconds(60));
        bucket.replace("packs/a", "theirs".getBytes(US_ASCII));
        assertThat(bucket.delete("packs/a", version)).isFalse();
        assertThat(read("packs/a", version, 0, 9)).isEqualTo("mine");
        assertThat(list("")).hasSize(2).last().extracting(Item::version).isEqualTo(version);
    }
}
