package io.holdfast.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.cli.HoldfastCommand;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.ClusterPlan;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class NodeStoreBindingTest {
    @TempDir
    Path temp;

    private NodeConfig config;
    private NodeStoreBinding own;

    @BeforeEach
    void aNodeThatHasNotStartedYet() throws Exception {
        ClusterPlan plan = new ClusterPlan(
                "acme",
                "p2-small",
                ClusterPlan.exampleHosts("p2-small", Site.LOCAL),
                ClusterPlan.exampleHosts("p2-small", Site.DR),
                6543,
                3456,
                "127.10.11.45",
                "127.50.4.4",
                "0 1 * * *",
                Optional.empty());
        new ClusterFolderCreator(InstantSource.system(), new SecureRandom())
                .create(temp.resolve("c"), plan, "ada", "correct horse".toCharArray());
        config = NodeConfig.load(temp.resolve("c/nodes/d1/node.yml"));
        own = new NodeStoreBinding(config);
    }

    /** What a start does once it may. */
    private UUID open() throws Exception {
        own.requirePresent();
        try (FolderChunkStore store = FolderChunkStore.open(own.storeFolder(), FolderChunkStore.Options.DEFAULT)) {
            own.bind(store.incarnation());
            return store.incarnation();
        }
    }

    /** As when the disk is not mounted: what was there is elsewhere, and an empty folder remains. */
    private Path unmount() throws IOException {
        Path disk = temp.resolve("disk-" + UUID.randomUUID());
        Files.move(own.storeFolder(), disk);
        Files.createDirectory(own.storeFolder());
        return disk;
    }

    private void mount(Path disk) throws IOException {
        Files.delete(own.storeFolder());
        Files.move(disk, own.storeFolder());
    }

    @Test
    void theCommandGivesUpOnlyTheStoreThatIsNamedAndGone() throws Exception {
        UUID store = open();
        assertThat(giveUpByCommand(store)).isEqualTo(2);
        unmount();
        assertThat(giveUpByCommand(UUID.randomUUID())).isEqualTo(2);
        assertThat(giveUpByCommand(store)).isZero();
        assertThat(open()).isNotEqualTo(store);
    }

    private int giveUpByCommand(UUID store) {
        PrintWriter said = new PrintWriter(new StringWriter());
        return HoldfastCommand.run(
                said,
                said,
                "storage",
                "give-up",
                store.toString(),
                "--config",
                config.file().toString());
    }

    @Test
    void noStoreBeginsWhereTheDiskIsNotMounted() throws Exception {
        UUID store = open();
        assertThat(open()).isEqualTo(store);
        Path disk = unmount();
        StringWriter err = new StringWriter();
        int code = HoldfastCommand.run(
                new PrintWriter(new StringWriter()),
                new PrintWriter(err),
                "server",
                "--config",
                config.file().toString());
        assertThat(code).as(err.toString()).isEqualTo(2);
        assertThat(err.toString())
                .contains("Chunk store " + store + " of node d1 is not at " + own.storeFolder())
                .contains("no store is there", "Mount its disk")
                .contains("holdfast server --config " + config.file() + " --new-store " + store);
        assertThat(own.storeFolder()).isEmptyDirectory();
        mount(disk);
        assertThat(open()).isEqualTo(store);
    }

    @Test
    void anotherStoreIsRefusedByName() throws Exception {
        UUID first = open();
        Path disk = unmount();
        own.unbindLost(first);
        UUID second = open();
        unmount();
        mount(disk);
        assertThatThrownBy(this::open)
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("Chunk store " + second + " of node d1 is not at")
                .hasMessageContaining("store " + first + " is there");
        own.unbindLost(second);
        assertThat(open()).isEqualTo(first);
    }

    /** A supervisor may start a node with the same option again and again. */
    @Test
    void onlyTheStoreThatIsNamedIsGivenUp() throws Exception {
        UUID first = open();
        assertThatThrownBy(() -> own.unbindLost(first))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("Chunk store " + first + " is not lost");
        unmount();
        own.unbindLost(first);
        UUID second = open();
        unmount();
        own.unbindLost(first);
        assertThatThrownBy(this::open).isInstanceOf(ConfigException.class).hasMessageContaining(second.toString());
    }

    @Test
    void aDamagedMemoryIsNotTakenForNone() throws Exception {
        open();
        Path file = config.data().resolve("store-incarnation");
        for (String damaged : new String[] {"", "store", "0".repeat(1000)}) {
            Files.writeString(file, damaged);
            assertThatThrownBy(this::open)
                    .isInstanceOf(ConfigException.class)
                    .hasMessageContaining(file.toString())
                    .hasMessageContaining("delete the file");
        }
    }
}
