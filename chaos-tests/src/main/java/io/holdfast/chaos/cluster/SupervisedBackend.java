package io.holdfast.chaos.cluster;

import io.holdfast.chaos.fault.ClockShift;
import io.holdfast.chaos.fault.FaultUnavailable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of a backend that is the same however programs run: disks, clocks and exits. */
public abstract class SupervisedBackend implements ClusterBackend {
    /** A machine and its supervision state, which the backend's lock guards. */
    public static class Host {
        public final Machine machine;
        public final FaultInjectingDisk disk;
        public final List<ProgramExit> exits = new ArrayList<>();
        public @Nullable ClockShift clock;
        public boolean shouldRun;

        public Host(Machine machine) {
            this.machine = machine;
            this.disk = new FaultInjectingDisk(machine.disk());
        }
    }

    protected abstract Host host(String machine);

    @Override
    public synchronized void limitDisk(String machine, long bytes) throws IOException, FaultUnavailable {
        host(machine).disk.limitSize(bytes);
    }

    @Override
    public void fillDisk(String machine, long freeBytes) throws IOException {
        host(machine).disk.limitedDisk().fill(freeBytes);
    }

    @Override
    public void freeDisk(String machine) throws IOException {
        host(machine).disk.limitedDisk().free();
    }

    @Override
    public synchronized void wipeDisk(String machine) throws IOException {
        host(machine).disk.wipe();
    }

    @Override
    public synchronized void shiftClock(String machine, Duration offset) throws IOException {
        ClockShift clock = host(machine).clock;
        if (clock == null) {
            throw new IllegalStateException(machine + " has no clock of its own");
        }
        clock.setOffset(offset);
    }

    @Override
    public synchronized List<ProgramExit> exits(String machine) {
        return List.copyOf(host(machine).exits);
    }
}
