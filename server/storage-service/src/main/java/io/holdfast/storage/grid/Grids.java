package io.holdfast.storage.grid;

import io.holdfast.common.Alarms;
import io.holdfast.standard.PoolMap;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** The engine of grids. */
public interface Grids {
    /** The engine's affinity function. Pure: it starts nothing. */
    PoolMap.Placer placer();

    /**
     * Returns at once; joins the others in the background, and again whenever it has lost them.
     *
     * @param storage this member's identity
     * @param hosts as in {@link Grid#members}; this member is among them
     * @param work a folder for what the engine can make again
     */
    Grid start(
            TlsMaterial storage,
            Map<String, String> hosts,
            Path work,
            Grid.Answers answers,
            Alarms alarms);

    /** Loads the engine, the first time. @throws IOException when it is not installed */
    static Grids load() throws IOException {
        return Engine.get();
    }
}
