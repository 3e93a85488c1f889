package io.holdfast.agent.stream;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.holdfast.agent.files.BlockFile;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PartPieces;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.service.TestKeys;
import io.holdfast.agent.service.TestTree;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ImageWriterTest {
    /** A checked exception would count as the failure of this one disk, and the job would go on with its other sources. */
    @Test
    void aStoragesFailureIsNotTakenForTheDisks(@TempDir Path folder) throws IOException {
        JobStorage full = Reflection.newProxy(JobStorage.class, (_, _, _) -> {
            throw new IOException("the storage is full");
        });
        UUID client = UUID.randomUUID();
        CatalogRecord record = new CatalogRecord(
                UUID.randomUUID(), client, "host1", "disk:///a", "disk/full", "", "", 0, 0, 0, "", Map.of());
        PieceWriter writer = new PieceWriter(
                new PieceWriter.Spec(UUID.randomUUID(), record, Chunking.DEFAULT),
                TestKeys.of(client),
                full,
                new JobMonitor((_, _, _) -> {}),
                PartPieces.Notes.NONE);
        ImageWriter image = new ImageWriter(writer, writer.newLane());

        try (BlockFile disk =
                BlockFile.openForReading(Files.write(folder.resolve("a"), TestTree.random(1, 20 << 20)))) {
            assertThatThrownBy(() -> image.write(disk, Optional.empty()))
                    .isInstanceOf(UncheckedIOException.class)
                    .hasRootCauseMessage("the storage is full");
        }
    }
}
