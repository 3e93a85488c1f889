package io.holdfast.node.recovery;

import io.holdfast.common.config.ConfigException;
import io.holdfast.node.cli.Findings;
import io.holdfast.node.cli.RecoveryRunner;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.OpenedMbr;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;

/** The {@link RecoveryRunner} of this program, with the system's clock and chance. */
public final class Recoveries implements RecoveryRunner {
    private final InstantSource clock = InstantSource.system();
    private final SecureRandom random = new SecureRandom();

    /** For the service loader. */
    public Recoveries() {}

    @Override
    public void recover(
            OpenedMbr mbr, RecoveryRunner.Wish wish, Consumer<String> confirm, Findings findings)
            throws IOException, ConfigException, InterruptedException {
        new Recovery(mbr, wish, findings, clock, random).run(confirm);
    }

    @Override
    public void verify(OpenedMbr mbr, Optional<Path> store, int samples, Findings findings)
            throws IOException, InterruptedException {
        new MbrProof(mbr, findings, clock, random).run(store, samples);
    }

    @Override
    public void rebuildCatalog(NodeConfig node, Path store, boolean anew, Findings findings)
            throws IOException {
        try (StoppedCatalog catalog = new StoppedCatalog(node, findings, clock)) {
            catalog.rebuild(store, anew);
        }
    }

    @Override
    public void moveCatalog(NodeConfig node, Optional<NodeConfig.MariaDb> to, Findings findings)
            throws IOException, ConfigException {
        try (StoppedCatalog catalog = new StoppedCatalog(node, findings, clock)) {
            catalog.move(to);
        }
    }
}
