package io.holdfast.node.cli;

import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Column;
import picocli.CommandLine.Help.TextTable;

/** Renders the command list of {@code holdfast --help}: by topic, the common commands first. */
final class HelpCommandListRenderer {
    private static final String COMMAND_GROUPS = """
            Common commands: init status client backup backups jobs find ls restore failover
            Backups: undo versions diff cat extract mount downloads import history report verify \
            job group schedule method hook
            Retention: policy retention expire hold mark undelete gc
            Disaster recovery: drill rehearse plan rescue switchover auto-failover ack-policy replication link \
            loss-ledger reconcile recover verify-mbr readmit contact
            Cluster and storage: site node storage device vault catalog alert export apply upgrade support-bundle
            Installation: server agent portal join invitation bootstrap
            Access and security: user operator token sso owner approval audit key certificates
            """;

    private HelpCommandListRenderer() {}

    /** Commands that belong to no group are listed last. */
    static String render(Help help) {
        Map<String, Help> left = new LinkedHashMap<>();
        help.subcommands().values().forEach(sub -> left.put(sub.commandSpec().name(), sub));
        StringBuilder text = new StringBuilder();
        for (String group : (COMMAND_GROUPS + "Other: " + String.join(" ", left.keySet())).split("\n", -1)) {
            String[] parts = group.split(": ", 2);
            TextTable table = TextTable.forColumns(
                    help.colorScheme(),
                    new Column(17, 2, Column.Overflow.SPAN),
                    new Column(63, 0, Column.Overflow.WRAP));
            for (String name : parts[1].split(" ", -1)) {
                Help sub = left.remove(name);
                if (sub != null) {
                    String about =
                            String.join(" ", sub.commandSpec().usageMessage().description());
                    table.addRowValues(name, about.split("(?<=\\.) ", 2)[0]);
                }
            }
            text.append('\n').append(parts[0]).append(":\n").append(table);
        }
        return text.toString();
    }
}
