package io.holdfast.agent.disk;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.common.ErrorText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Starts and shuts down the libvirt guests of this host. */
public final class GuestPower {
    /** A guest that is still booting misses the request, so it is repeated. */
    private static final Duration REQUEST_INTERVAL = Duration.ofSeconds(5);

    /** By UUID, the {@link System#nanoTime} at which this agent has started a guest. */
    private static final Map<String, Long> STARTS = new ConcurrentHashMap<>();

    private GuestPower() {}

    static void noteStart(String uuid) {
        STARTS.put(uuid, System.nanoTime());
    }

    /**
     * Remembers which guests run, before a hook may shut them down. A failure is only logged, since the backup reports its own.
     *
     * @param home the agent's folder
     */
    public static void noteRunningGuests(Path home, JobMonitor monitor) {
        try {
            LibvirtHost host = new LibvirtHost(home);
            for (String uuid : host.activeGuests()) {
                new GuestSightings(host, home).noteRunning(uuid);
            }
        } catch (IOException e) {
            monitor.say("libvirt", "the running guests are not noted: " + ErrorText.of(e));
        }
    }

    /**
     * Waits for the guest agent of a guest that this agent has just started. If that connects during a backup job, libvirt 9
     * drops the event, and no later backup can freeze the guest.
     */
    static void awaitBoot(LibvirtHost host, String uuid, JobMonitor monitor) throws IOException {
        if (isBooting(host, uuid)) {
            monitor.say("libvirt", "the guest was started recently, so the backup waits for its boot");
            do {
                LibvirtHost.pause(monitor);
            } while (isBooting(host, uuid));
        }
    }

    /** Whether {@link #awaitBoot} would wait. */
    static boolean isBooting(LibvirtHost host, String uuid) throws IOException {
        Long started = STARTS.get(uuid);
        if (started == null) {
            return false;
        }
        boolean isBooting = System.nanoTime() - started < host.bootTimeout().toNanos()
                && host.state(uuid).equals(LibvirtHost.RUNNING)
                && new GuestDefinition(host.virsh("dumpxml", uuid))
                        .value(GuestSnapshot.GUEST_AGENT_XPATH)
                        .equals("disconnected");
        if (!isBooting) {
            STARTS.remove(uuid, started);
        }
        return isBooting;
    }

    /**
     * Asks a guest to shut down, and waits until it is off. Never forces it off. A guest that is not defined, as on a new host, is off.
     *
     * @param home the agent's folder
     * @throws JobFailed if it still runs after the timeout
     */
    public static void shutDown(Path home, String name, Duration timeout, JobMonitor monitor) throws IOException {
        LibvirtHost host = new LibvirtHost(home);
        Optional<String> defined = host.findGuestUuid(name);
        if (defined.isEmpty()) {
            return;
        }
        String uuid = defined.get();
        if (host.isActive(uuid)) {
            new GuestSightings(host, home).noteRunning(uuid);
        }
        long start = System.nanoTime();
        Duration nextRequest = Duration.ZERO;
        while (host.isActive(uuid)) {
            Duration waited = Duration.ofNanos(System.nanoTime() - start);
            if (waited.compareTo(nextRequest) >= 0) {
                var _ = host.tryVirsh("shutdown", uuid); // fails if the guest has just stopped
                nextRequest = waited.plus(REQUEST_INTERVAL);
            } else if (waited.compareTo(timeout) >= 0) {
                throw new JobFailed(
                        "Guest %s has not shut down within %d s, and is %s. Shut it down from inside, or force it off with: virsh destroy '%s'"
                                .formatted(name, timeout.toSeconds(), host.state(uuid), name));
            }
            LibvirtHost.pause(monitor);
        }
        monitor.say("libvirt", "guest " + name + " is shut off");
    }

    /**
     * Starts a guest that is {@linkplain GuestUse in use}, unless it runs.
     *
     * @param home the agent's folder
     * @return why the guest stays off; empty if it runs
     * @throws JobFailed if there is no such guest, or it is paused or cannot start
     */
    public static String start(Path home, String name, JobMonitor monitor) throws IOException {
        LibvirtHost host = new LibvirtHost(home);
        String uuid = host.requireGuestUuid(name);
        GuestSightings sightings = new GuestSightings(host, home);
        if (!host.isActive(uuid)) {
            switch (sightings.judge(uuid)) {
                case IN_USE -> {
                    host.virsh("start", uuid);
                    noteStart(uuid);
                }
                case RETIRED -> {
                    return "Guest " + name + " is retired, and stays shut off";
                }
                case UNKNOWN -> {
                    monitor.warn(GuestUse.unknownWarning(name));
                    return GuestUse.unknownWarning(name);
                }
            }
        }
        sightings.noteRunning(uuid);
        String state = host.state(uuid);
        if (!state.equals(LibvirtHost.RUNNING)) {
            throw new JobFailed("Guest %s is %s instead of running. See: virsh domstate --reason '%s'"
                    .formatted(name, state, name));
        }
        return "";
    }
}
