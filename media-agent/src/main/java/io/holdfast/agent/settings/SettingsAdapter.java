package io.holdfast.agent.settings;

import io.holdfast.agent.proto.v1.Setting;
import java.io.IOException;
import java.util.List;

/**
 * Reads and writes a device's settings, and reads its tag. Called by one thread at a time. A {@link RemoteException.Unavailable} or
 * {@link RemoteException.Unknown} means that trying again may help; any other exception, that it will not.
 */
public interface SettingsAdapter {
    /** What kind of device this is. */
    String tag() throws IOException;

    /** The settings, sorted by name; without what is this one device's own. */
    List<Setting> read() throws IOException;

    /**
     * Replaces the settings, durably. Leaves the tag, and what is this one device's own.
     *
     * @param settings as some device's {@link #read} has given them, or as a thief has made them up
     */
    void write(List<Setting> settings) throws IOException;
}
