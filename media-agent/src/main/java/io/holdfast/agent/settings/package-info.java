/**
 * Backup and restore of a device's settings, and its tag: {@code READ:SETTINGS} and {@code WRITE:SETTINGS}.
 * {@link io.holdfast.agent.settings.DeviceSettingsService} serves the two calls, {@link io.holdfast.agent.settings.DeviceSettingsHandler}
 * decides what may be written, and an {@link io.holdfast.agent.settings.SettingsAdapter} reads and writes. The contract is in
 * {@code SETTINGS.md}, the reasons in ADR 30.
 */
@NullMarked
package io.holdfast.agent.settings;

import org.jspecify.annotations.NullMarked;
