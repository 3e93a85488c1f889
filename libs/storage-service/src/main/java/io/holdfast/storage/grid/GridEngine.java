package io.holdfast.storage.grid;

import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.PoolMap;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** The engine that starts compute grids. */
public interface GridEngine {
    /** The engine's affinity function. Pure: it starts nothing. */
    PoolMap.Placer placer();

    /**
     * Starts a grid node without blocking. It joins, and rejoins, the others in the background.
     *
     * @param storage this member's identity
     * @param hosts as in {@link ComputeGrid#setMembers}, including this member
     * @param workFolder for the engine's disposable files
     */
    ComputeGrid start(
            TlsMaterial storage,
            Map<String, String> hosts,
            Path workFolder,
            ComputeGrid.Worker worker,
            SecurityAlarmSink alarms);

    /** Returns the engine, loading it on first use. @throws IOException when it is not installed */
    static GridEngine load() throws IOException {
        return GridEngineLoader.get();
    }
}
