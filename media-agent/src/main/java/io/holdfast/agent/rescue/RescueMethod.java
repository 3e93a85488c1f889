package io.holdfast.agent.rescue;

import io.holdfast.agent.files.MountTable;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.SourceKind;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The method {@code rescue://system}. Its dump is the rescue image; its restore, in that image, writes all files of the same backup. */
public final class RescueMethod implements StreamMethod {
    /** The stream with the machine's mount points, each ended by a zero byte. */
    static final String MOUNTS_STREAM = "mounts";

    /** The stream with the path of the agent's folder. */
    static final String AGENT_FOLDER_STREAM = "agent-folder";

    private final Method files;
    private final Path agentFolder;
    private final RescueImage image;
    private final Optional<RescueSystem> system;

    /** @param home the agent's folder for data */
    public RescueMethod(Method files, Path home, Optional<RescueSystem> system) {
        this.files = files;
        this.agentFolder = home.toAbsolutePath().normalize().resolveSibling("");
        this.image = new RescueImage(home.resolve("rescue"));
        this.system = system;
    }

    @Override
    public String name() {
        return SourceKind.RESCUE.method();
    }

    @Override
    public String version() {
        return files.version();
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), List.of());
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoreParameters(List.of(), List.of());
    }

    @Override
    public Transfer source(Backup backup) {
        throw RpcErrors.refused(
                "A rescue image is backed up only with its system",
                "Back up the whole client, after: holdfast client set NAME --system");
    }

    @Override
    public Dumper dump(Identifier input) {
        return new Dumper() {
            private boolean isPrepared;
            private @Nullable IOException failure;

            // ReaR would record the job's snapshots as part of the layout.
            @Override
            public void prepare(JobMonitor monitor) {
                if (isPrepared) {
                    return;
                }
                isPrepared = true;
                try {
                    MountTable.mountOnDemandDisks();
                    image.renew(monitor);
                } catch (IOException e) {
                    failure = e;
                }
            }

            @Override
            public void dumpTo(DumpWriter dump) throws IOException {
                prepare(dump.monitor());
                if (failure != null) {
                    throw failure;
                }
                image.addTo(dump);
                dump.add(
                        AGENT_FOLDER_STREAM, agentFolder.toRealPath().toString().getBytes(StandardCharsets.UTF_8));
                dump.add(
                        MOUNTS_STREAM,
                        MountTable.read().mountPointsBelow(Path.of("/")).stream()
                                .map(point -> point + "\0")
                                .collect(Collectors.joining())
                                .getBytes(StandardCharsets.UTF_8));
            }
        };
    }

    @Override
    public Transfer target(Restore restore) {
        return new SystemRestore(restore, system.orElseThrow(RescueMethod::notInRescueSystem), files, agentFolder);
    }

    @Override
    public Loader load(Identifier output) {
        throw notInRescueSystem();
    }

    private static RuntimeException notInRescueSystem() {
        return RpcErrors.refused(
                "A system is restored only from its rescue image, and this machine has not booted one",
                "See: holdfast rescue --help");
    }
}
