package io.holdfast.agent.settings;

import io.holdfast.agent.proto.v1.Setting;
import java.io.IOException;
import java.util.List;

/**
 * Reads and writes a device's settings, and reads its tag. Called by one thread at a time. A {@link RemoteException.Unavailable} or
 * {@link RemoteException.Unknown} means that trying again may help; any other exception, that it will not.
 */
public interface SettingsAdapter {
    /** Returns the tag that identifies the kind of device. */
    String tag() throws IOException;

    /** Returns the settings sorted by name, excluding device-specific values. */
    List<Setting> readSettings() throws IOException;

    /**
     * Durably replaces the settings, preserving the tag and device-specific values.
     *
     * @param settings untrusted: from any device's {@link #readSettings}, or forged by an attacker
     */
    void writeSettings(List<Setting> settings) throws IOException;
}
