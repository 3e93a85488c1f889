package io.holdfast.agent.files;

import io.holdfast.agent.MethodHost;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Identifier.Param;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A method for files that also reaches those on a {@link MountableVolume}. Any other identifier goes to the plain method unchanged.
 *
 * <table>
 * <caption>What names a volume</caption>
 * <tr><td>{@code READ:device:fc0?/xyz}</td><td>{@code /xyz} of the file system on a device</td></tr>
 * <tr><td>{@code READ:IP:10.10.11.99?/xyz}</td><td>{@code /xyz} of another system: this agent is its proxy</td></tr>
 * <tr><td>{@code READ:snap,10.10.11.99,Disk1?/SN/.snap1}</td><td>a snapshot that the other system puts there for this job</td></tr>
 * </table>
 */
public final class VolumeMethod implements Method {
    private static final List<String> VOLUME_PARAMS = List.of("IP", "device");

    private final Method delegate;
    private final FilesMethod files;
    private final Path home;

    /**
     * @param delegate the method for the client's own files, or for their snapshots
     * @param home the agent's folder
     */
    public VolumeMethod(Method delegate, FilesMethod files, Path home) {
        this.delegate = delegate;
        this.files = files;
        this.home = home;
    }

    /** Creates the method {@code files}. The agent calls this when it loads the method from a package. */
    public VolumeMethod(MethodHost host) {
        FilesMethod own =
                new FilesMethod(host.version(), host.dataDir().resolve("cache"), host.workers(), host.clock());
        this.delegate = own;
        this.files = own;
        this.home = host.dataDir();
    }

    /** Removes, in the background, the mounts and snapshots that a killed agent left behind. */
    public static void clearLeftovers(Path home) {
        if (Files.exists(home.resolve("volumes"))) {
            Thread.ofVirtual().name("volumes").start(() -> MountableVolume.clearLeftovers(home));
        }
    }

    @Override
    public String name() {
        return delegate.name();
    }

    @Override
    public String version() {
        return delegate.version();
    }

    @Override
    public boolean savesFirst() {
        return delegate.savesFirst();
    }

    private boolean isSnapshotMethod() {
        return name().equals(Source.SNAP);
    }

    @Override
    public Parameters sourceParameters() {
        return isSnapshotMethod() ? Parameters.ANY : delegate.sourceParameters().and(List.of(), VOLUME_PARAMS);
    }

    @Override
    public Parameters targetParameters() {
        return isSnapshotMethod()
                ? delegate.targetParameters()
                : delegate.targetParameters().and(List.of(), VOLUME_PARAMS);
    }

    @Override
    public Transfer source(Backup backup) {
        Identifier input = backup.input();
        String volume = volumeName(input, files.sourceParameters());
        if (volume.isEmpty()) {
            return delegate.source(backup);
        }
        Reading reading = new Reading(volume, backup);
        return isSnapshotMethod() ? reading : asPlainTransfer(reading);
    }

    @Override
    public Transfer follow(Backup backup) {
        return volumeName(backup.input(), files.sourceParameters()).isEmpty()
                ? delegate.follow(backup)
                : Method.super.follow(backup);
    }

    @Override
    public Transfer target(Restore restore) {
        String name = isSnapshotMethod() ? "" : volumeName(restore.output(), files.targetParameters());
        if (name.isEmpty()) {
            return delegate.target(restore);
        }
        return (storage, monitor) -> {
            MountableVolume volume = MountableVolume.named(home, name);
            Identifier output = atMountPoint(restore.output(), volume, files.targetParameters());
            try (MountableVolume.Lease lease = volume.acquire(monitor)) {
                lease.mount(!restore.order().getDryRun());
                return files.target(new Restore(
                                output,
                                restore.job(),
                                restore.piece(),
                                restore.header(),
                                restore.key(),
                                restore.order().toBuilder()
                                        .setTarget(output.location())
                                        .build()))
                        .run(storage, monitor);
            }
        };
    }

    /** The name of the volume, as {@code HOST/DISK}; empty for the client's own files. */
    private String volumeName(Identifier identifier, Parameters filesParameters) {
        List<Param> naming = identifier.params().stream()
                .filter(param -> !filesParameters.takes(param) && !param.equals(Identifier.positional(name())))
                .toList();
        if (naming.isEmpty()) {
            return "";
        }
        boolean known = naming.size() <= 2
                && Source.of(identifier).isPresent()
                && naming.stream()
                        .allMatch(p ->
                                !(p instanceof Param.KeyValue(String key, String _)) || VOLUME_PARAMS.contains(key));
        String location = identifier.location();
        // A snapshot's location becomes a program argument.
        if (!known
                || !location.matches(isSnapshotMethod() ? "(/[\\w.@+-]+)+" : "/[^\\x00]*")
                || (location + "/").contains("/../")) {
            throw RpcErrors.refused(
                    "Refused " + identifier + ": it names no folder of a volume",
                    "Write READ:device:NAME?/FOLDER, READ:IP:HOST?/FOLDER or READ:snap,HOST,DISK?/FOLDER");
        }
        return Stream.concat(
                        identifier.param("IP").stream(),
                        naming.stream().filter(p -> !isHost(p)).map(Param::value))
                .collect(Collectors.joining("/"));
    }

    private static boolean isHost(Param param) {
        return param instanceof Param.KeyValue(String key, String _) && key.equals("IP");
    }

    /** Rewrites an identifier to point below the volume's mount point. */
    private static Identifier atMountPoint(Identifier identifier, MountableVolume volume, Parameters filesParameters) {
        return new Identifier(
                identifier.endpoint(),
                identifier.method(),
                identifier.params().stream().filter(filesParameters::takes).toList(),
                volume.mountPoint() + identifier.location());
    }

    /** Without a snapshot, the client's hooks enclose all of the reading. */
    private static Transfer asPlainTransfer(Reading reading) {
        return (storage, monitor) -> {
            reading.take(monitor);
            try (AutoRemoved _ = reading::remove) {
                return reading.run(storage, monitor);
            }
        };
    }

    private interface AutoRemoved extends AutoCloseable {
        @Override
        void close() throws IOException;
    }

    /** One backup. */
    private final class Reading implements FromSnapshot {
        private final String name;
        private final Backup backup;
        private @Nullable MountableVolume volume;
        private MountableVolume.@Nullable Lease lease;

        Reading(String name, Backup backup) {
            this.name = name;
            this.backup = backup;
        }

        @Override
        public void take(JobMonitor monitor) throws IOException {
            volume = MountableVolume.named(home, name);
            lease = volume.acquire(monitor);
            if (isSnapshotMethod()) {
                lease.createSnapshot(backup.input().location());
            }
        }

        @Override
        public Outcome.Builder run(JobStorage storage, JobMonitor monitor) throws IOException {
            if (Objects.requireNonNull(volume).skipsJournal()) {
                monitor.leaveOutOfEveryPass(
                        "another machine has this volume mounted, or did not unmount it, so its files may be outdated or damaged. Back up a clone, without the option noload");
            }
            Objects.requireNonNull(lease).mount(false);
            Identifier input = atMountPoint(backup.input(), volume, files.sourceParameters());
            return files.source(new Backup(
                            input, backup.piece(), backup.keys(), backup.incremental(), backup.epoch(), backup.order()))
                    .run(storage, monitor)
                    .clearMounted() // these paths are below the agent's mount point, not the source
                    .clearHalfRestored();
        }

        @Override
        public void remove() throws IOException {
            if (lease != null) {
                lease.close();
            }
        }
    }
}
