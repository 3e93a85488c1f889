package io.holdfast.reader;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.ChangeCounts;
import io.holdfast.agent.tree.BaselineCheck;
import io.holdfast.agent.tree.ChangeCounter;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import java.io.IOException;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A machine's files against the other machine's backup of second 0, which has the files a and b. */
class BaselineCheckTest {
    private final MemoryPiece memory = new MemoryPiece();

    @ParameterizedTest
    @CsvSource({
        // name:content:second, up to date
        "a:one:-9 b:two:-5, true",
        "a:one:-99 b:two:7, true",
        "a:one:-9 b:new:7, false",
        "a:one:-9 b:old:-8, false",
        "a:new:7, false",
        "a:one:-9 b:two:-5 c:new:7, true",
        "a:one:-9 b:two:-5 c:old:-7, false"
    })
    void nothingMayBeMissingChangedOrOlder(String files, boolean upToDate) throws IOException {
        PieceReader baseline = piece(memory, "a:one:-9 b:two:-5");
        assertThat(BaselineCheck.isUpToDate(baseline, piece(memory, files), "/srv"))
                .isEqualTo(upToDate);
    }

    @Test
    void underNewKeysFilesAreComparedBySizeAndTime() throws IOException {
        PieceReader older = piece(memory, "a:one:-9 b:two:-5");
        PieceReader newer = piece(new MemoryPiece(), "a:one:-9 b:xxx:7");

        assertThat(ChangeCounter.count(older, newer, path -> path[0] == 'b', () -> false))
                .isEqualTo(
                        ChangeCounts.newBuilder().setChanged(1).setEncrypted(1).build());
        assertThat(ChangeCounter.count(older, newer, _ -> true, () -> false).getPartial())
                .as("the time of a may have been put back")
                .isTrue();
    }

    private static PieceReader piece(MemoryPiece memory, String files) throws IOException {
        return memory.open(Stream.of(files.split(" "))
                .map(text -> file(memory, text.split(":")))
                .toArray(ManifestEntry[]::new));
    }

    private static ManifestEntry file(MemoryPiece memory, String[] words) {
        ManifestEntry file = memory.file(words[0], words[1]);
        var attributes =
                new FileAttributes(0644, 0, 0, "", "", new Timestamp(Long.parseLong(words[2]), 0), 0, new TreeMap<>());
        return ManifestEntry.file(file.name(), attributes, file.size(), 0, file.content());
    }
}
