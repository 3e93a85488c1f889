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
     * Returns at once; joins the others in the background, and again whenever it has lost them.
     *
     * @param storage this member's identity
     * @param hosts as in {@link ComputeGrid#members}; this member is among them
     * @param work a folder for what the engine can make again
     */
    ComputeGrid start(
            TlsMaterial storage,
            Map<String, String> hosts,
            Path work,
            ComputeGrid.Worker worker,
            SecurityAlarmSink alarms);

    /** Loads the engine, the first time. @throws IOException when it is not installed */
    static GridEngine load() throws IOException {
        return GridEngineLoader.get();
    }
}
