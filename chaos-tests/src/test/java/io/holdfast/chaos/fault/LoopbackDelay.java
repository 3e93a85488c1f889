package io.holdfast.chaos.fault;

import io.holdfast.drill.process.SystemCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Delays the packets to and from one port of this process's network namespace, which should be one of its own. */
public final class LoopbackDelay implements AutoCloseable {
    private static final int QUEUE = 77;

    private final long pid = ProcessHandle.current().pid();
    private final int port;
    private final PacketDelayer delayer;

    public LoopbackDelay(int port, Duration oneWay) throws IOException {
        this.port = port;
        this.delayer = new PacketDelayer(List.of(pid), QUEUE, oneWay);
        changeRules("-I");
    }

    private void changeRules(String verb) throws IOException {
        for (String end : List.of("--sport", "--dport")) {
            SystemCommand.runCheckedInNamespace(
                    pid,
                    "iptables",
                    verb,
                    "INPUT",
                    "-p",
                    "tcp",
                    end,
                    "" + port,
                    "-j",
                    "NFQUEUE",
                    "--queue-num",
                    "" + QUEUE);
        }
    }

    @Override
    public void close() throws IOException {
        try (delayer) {
            changeRules("-D");
        }
    }
}
