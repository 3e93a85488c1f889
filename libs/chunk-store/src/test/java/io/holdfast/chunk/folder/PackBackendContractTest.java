package io.holdfast.chunk.folder;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the log expects of every {@link PackBackend}. Each adapter has a test that extends this one. */
abstract class PackBackendContractTest {
    PackBackend home;

    /** Opens the home under test: empty at a test's first call, the same place at later ones. */
    abstract PackBackend open() throws IOException;

    @BeforeEach
    void openHome() throws IOException {
        home = open();
    }

    @AfterEach
    void closeHome() throws IOException {
        home.close();
    }

    @Test
    void aNewHomeIsEmpty() throws IOException {
        assertThat(home.packs()).isEmpty();
        assertThat(home.indexes()).isEmpty();
    }

    @Test
    void theTailIsReadWhileItGrows() throws IOException {
        try (PackBackend.Appender tail = home.appendTo(1, 0)) {
            tail.write(bytes("-abc-"), 1, 3);
            assertThat(read(1, 0, 3)).isEqualTo("abc");
            tail.write(bytes("def"), 0, 3);
            assertThat(read(1, 2, 3)).isEqualTo("cde");
            assertThat(home.length(1)).isEqualTo(6);
        }
    }

    @Test
    void aTailThatWasCutGrowsFromTheCut() throws IOException {
        try (PackBackend.Appender tail = home.appendTo(1, 0)) {
            tail.write(bytes("abtorn"), 0, 6);
            tail.truncate(2);
            tail.write(bytes("c"), 0, 1);
        }
        assertThat(whole(1)).isEqualTo("abc");
    }

    @Test
    void theNextOpeningCutsATornTailAndGoesOn() throws IOException {
        write(1, "abtorn");
        reopen();
        try (PackBackend.Appender tail = home.appendTo(1, 2)) {
            tail.write(bytes("c"), 0, 1);
        }
        assertThat(whole(1)).isEqualTo("abc");
    }

    @Test
    void packsAndIndexesAreListedByNumber() throws IOException {
        write(10, "ten");
        write(2, "two");
        write(11, "tail");
        home.seal(10, bytes("x"));
        home.seal(2, bytes("y"));
        reopen();
        assertThat(home.packs()).containsExactly(2, 10, 11);
        assertThat(home.indexes()).containsExactly(2, 10);
    }

    @Test
    void sealingAgainReplacesTheIndexAlone() throws IOException {
        write(1, "abc");
        home.seal(1, bytes("a long index"));
        home.seal(1, bytes("short"));
        reopen();
        assertThat(home.index(1)).isEqualTo(bytes("short"));
        assertThat(whole(1)).isEqualTo("abc");
    }

    @Test
    void bytesThatAreNotThereCountAsLost() throws IOException {
        write(1, "abc");
        assertLost(1, 3);
        assertLost(2, 0);
    }

    @Test
    void aReaderJumpsAboutInAPack() throws IOException {
        write(1, "abcdef");
        byte[] target = bytes("----");
        try (PackBackend.Reader reader = home.open(1)) {
            assertThat(reader.length()).isEqualTo(6);
            reader.read(3, target, 3);
            reader.read(0, target, 1);
            assertThat(target).isEqualTo(bytes("aef-"));
            assertThatThrownBy(() -> reader.read(5, target, 2)).isInstanceOf(EOFException.class);
        }
    }

    @Test
    void aDroppedPackIsGoneAndItsNumberIsFree() throws IOException {
        write(1, "old");
        assertThat(whole(1)).isEqualTo("old");
        home.drop(1);
        home.drop(1);
        assertThat(home.packs()).isEmpty();
        assertLost(1, 0);
        write(1, "new");
        assertThat(whole(1)).isEqualTo("new");
    }

    @Test
    void droppingAPartKeepsOffsetsLengthAndTime() throws IOException {
        write(1, "abcdefg");
        home.seal(1, bytes("index"));
        assertThat(whole(1)).isEqualTo("abcdefg");
        long written = home.writtenMicros(1);
        home.keepOnly(1, List.of(new PackBackend.ByteRange(0, 1), new PackBackend.ByteRange(3, 5)));
        assertThat(whole(1)).isEqualTo("a\0\0de\0\0");
        assertThat(home.writtenMicros(1)).isEqualTo(written);
        assertThat(home.index(1)).isEqualTo(bytes("index"));
    }

    @Test
    void anInterruptedCallerFinishesAndStaysInterrupted() throws IOException {
        Thread.currentThread().interrupt();
        try {
            write(1, "abc");
            home.seal(1, bytes("index"));
            assertThat(whole(1)).isEqualTo("abc");
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    void write(int pack, String text) throws IOException {
        try (PackBackend.Appender tail = home.appendTo(pack, 0)) {
            tail.write(bytes(text), 0, text.length());
            tail.sync();
        }
        home.syncNames();
    }

    private void reopen() throws IOException {
        home.close();
        home = open();
    }

    private void assertLost(int pack, long offset) {
        assertThatThrownBy(() -> read(pack, offset, 1))
                .matches(e -> e instanceof IOException io && PackBackend.isLost(io));
    }

    private String whole(int pack) throws IOException {
        return read(pack, 0, (int) home.length(pack));
    }

    private String read(int pack, long offset, int length) throws IOException {
        byte[] target = new byte[length];
        home.read(pack, offset, target);
        return new String(target, US_ASCII);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(US_ASCII);
    }
}
