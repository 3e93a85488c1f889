package io.holdfast.node.cli.enrolment;

import io.holdfast.agent.join.AgentJoinCommand;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.CommonOptions;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JsonOption;
import io.holdfast.node.cli.support.Terminal;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.InvitedMemberFolderCreator;
import io.holdfast.transport.join.JoinClient;
import io.holdfast.transport.join.JoinException;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Joins a cluster with a token. */
@Command(
        name = "join",
        description = {
            "Join a cluster with a one-time token, as the node, operator or agent that it invites.",
            "Keys are generated locally and never leave this machine. An interrupted join can be repeated here."
        },
        footer = {"", "Example: holdfast join --token-file token.txt"})
public final class JoinCommand implements Callable<Integer> {
    private static final Path DEFAULT_SERVER_DIR = Path.of("/srv/holdfast");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description = "First line: the token. Default: standard input.")
    private @Nullable Path tokenFile;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description =
                    "A node is written to DIR/nodes/ID (default: /srv/holdfast), an operator to DIR (~/.config/holdfast), an agent to DIR/NAME (/var/lib/holdfast-agent).")
    private @Nullable Path dir;

    @Option(names = "--no-start", description = "For an agent: only write its folder.")
    private boolean noStart;

    @Option(
            names = "--if-needed",
            description = "For an agent: do nothing, and exit with 0, if this token has already worked here.")
    private boolean ifNeeded;

    @Mixin
    private JsonOption json = new JsonOption();

    private JoinToken readToken() throws IOException {
        if (tokenFile != null) {
            try (InputStream in = Files.newInputStream(tokenFile)) {
                return JoinToken.read(in);
            }
        }
        if (Terminal.find().isPresent()) {
            spec.commandLine().getErr().append("Token: ").flush();
        }
        return JoinToken.read(System.in);
    }

    private Path dirOrDefault(Path defaultDir) {
        return (dir == null ? defaultDir : dir).toAbsolutePath().normalize();
    }

    @Override
    public Integer call() throws IOException, ConfigException {
        CommandOutput output = json.output();
        JoinToken token = readToken();
        try {
            if (token.role().equals(PeerIdentity.AGENT_ROLE)) {
                Path agentsDir = dirOrDefault(AgentJoinCommand.defaultAgentsDir());
                Optional<AgentJoinCommand.Joined> earlier =
                        ifNeeded ? AgentJoinCommand.findJoined(token, agentsDir) : Optional.empty();
                AgentJoinCommand.Joined joined = earlier.isPresent()
                        ? earlier.get()
                        : AgentJoinCommand.join(token, agentsDir, !noStart, output::note);
                output.result(joined.toJsonFields(), joined.toDisplayText());
                return joined.exitCode();
            }
            boolean isNode = token.role().equals(PeerIdentity.NODE_ROLE);
            Path folder = dirOrDefault(isNode ? DEFAULT_SERVER_DIR : CommonOptions.defaultFolder());
            JoinClient client = new JoinClient(token, folder, output::note);
            InvitedMemberFolderCreator join =
                    new InvitedMemberFolderCreator(client.claim(), InstantSource.system(), new SecureRandom());
            Path file = isNode ? join.writeNodeFolder(folder) : join.writeOperatorFolder(folder);
            String next = isNode ? startInstructions(folder, NodeConfig.load(file)) : CommonOptions.usageHint(file);
            client.confirm().ifPresent(output::note);
            output.result(
                    Map.of(token.role(), join.memberId(), isNode ? "config" : "context", file.toString()),
                    (isNode ? "Node " : "Operator ")
                            + join.memberId()
                            + " has joined, with keys that were made here.\n"
                            + next);
            return ExitCode.DONE;
        } catch (JoinException e) {
            throw new CliException(e.exitCode(), String.valueOf(e.getMessage()), "");
        }
    }

    /** Whether the nodes of a cluster's folder are started by systemd. */
    public static boolean usesSystemd(Path folder) {
        return folder.toAbsolutePath().normalize().equals(DEFAULT_SERVER_DIR)
                && Files.isDirectory(Path.of("/run/systemd/system"));
    }

    private static String startInstructions(Path folder, NodeConfig node) {
        if (Files.notExists(node.roleFile())) {
            return "It has lost its voting state. Before it starts: holdfast readmit --config " + node.file();
        }
        boolean again = Files.exists(node.data().resolve("raft"));
        String systemctl = again ? "systemctl restart" : "systemctl enable --now";
        String startCommand = usesSystemd(folder)
                ? systemctl + " holdfast-server@" + node.node()
                : "holdfast server --config " + node.file();
        return (again ? "Start it again: " : "Start it: ") + startCommand;
    }
}
