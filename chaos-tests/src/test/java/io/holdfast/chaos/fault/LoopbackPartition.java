package io.holdfast.chaos.fault;

import io.holdfast.drill.process.SystemCommand;
import java.io.IOException;

/** Drops the packets between two sites on loopback, each with one node, until it is closed. */
public final class LoopbackPartition implements AutoCloseable {
    /** The address from which every node must connect to the others' Raft. */
    public static final String RAFT_SOURCE = "127.0.0.98";

    private final String table = "ip holdfast_link_" + ProcessHandle.current().pid();

    private LoopbackPartition() {}

    /** Both sites are networks such as {@code 127.5.1.0/24}, and their programs must connect from there. */
    public static LoopbackPartition between(String one, String other) throws IOException, FaultUnavailable {
        HostCapabilities.requireRoot("Cutting a link");
        HostCapabilities.requireTool("nft", "nftables");
        LoopbackPartition partition = new LoopbackPartition();
        SystemCommand.runChecked("nft", """
                table %1$s {
                    chain input {
                        type filter hook input priority 0;
                        ip saddr %2$s ip daddr %3$s drop
                        ip saddr %3$s ip daddr %2$s drop
                        ip saddr %4$s ip daddr { %2$s, %3$s } drop
                    }
                }
                """.formatted(partition.table, one, other, RAFT_SOURCE));
        return partition;
    }

    @Override
    public void close() throws IOException {
        SystemCommand.runChecked("nft", "delete table " + table);
    }
}
