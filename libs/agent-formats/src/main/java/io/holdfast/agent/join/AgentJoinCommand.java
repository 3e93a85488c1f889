package io.holdfast.agent.join;

import io.holdfast.agent.config.AgentConfig;
import io.holdfast.agent.config.ClientKeysFile;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Site;
import io.holdfast.transport.join.JoinClient;
import io.holdfast.transport.join.JoinException;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** {@code holdfast-agent join}: redeems a join token, creates the agent's folder and starts the agent. */
public final class AgentJoinCommand {
    private static final String USAGE = """
            Usage: holdfast-agent join [--dir DIR] [--no-start] [--if-needed] [--json]
            Joins a cluster as a client's agent, with the token on standard input, and starts the agent.
              --dir DIR    Its folder is DIR/NAME. Default: $HOLDFAST_AGENT_DIR, then /var/lib/holdfast-agent
                           for root, and ~/.local/state/holdfast-agent for others.
              --no-start   Only write the folder.
              --if-needed  Do nothing, and exit with 0, if this token has already worked here.
              --json       Print one JSON value on stdout.
            Exit codes: 0 done, 1 failed, 2 usage, 3 token refused, 4 outcome unknown: repeat it here,
            6 it runs, and the cluster does not reach it.

            Example: holdfast-agent join < token.txt
            """;

    /** The file in an agent's folder that has the digest of the token with which it last joined, and then the client's name. */
    private static final String JOINED_FILE = "joined";

    private static final int EXIT_USAGE = 2;
    private static final int EXIT_UNREACHABLE = 6;

    private AgentJoinCommand() {}

    /**
     * The result of a join.
     *
     * @param client the client's name
     * @param config the path of {@code agent.json}
     * @param runInfo tells the user how the agent runs, or how to start it
     * @param problem why the cluster cannot use the agent yet
     */
    public record Joined(String client, Path config, String runInfo, Optional<String> problem) {
        public Map<String, String> toJsonFields() {
            Map<String, String> fields =
                    new TreeMap<>(Map.of("client", client, "config", config.toString(), "runs", runInfo));
            problem.ifPresent(p -> fields.put("problem", p));
            return fields;
        }

        public String toDisplayText() {
            return "The agent of client %s has joined.\n%s%s"
                    .formatted(client, runInfo, problem.map(p -> "\n! " + p).orElse(""));
        }

        public int exitCode() {
            return problem.isPresent() ? EXIT_UNREACHABLE : 0;
        }
    }

    /** Runs the command with the arguments that follow {@code join}, and returns the exit code. */
    @SuppressWarnings("SystemConsoleNull") // since JDK 25 it is null without a terminal
    public static int run(List<String> args, InputStream in, PrintStream out, PrintStream err) {
        List<String> rest = new ArrayList<>(args);
        if (rest.contains("--help") || rest.contains("-h")) {
            out.print(USAGE);
            return 0;
        }
        boolean json = rest.remove("--json");
        boolean start = !rest.remove("--no-start");
        boolean ifNeeded = rest.remove("--if-needed");
        if (!rest.isEmpty()
                && (rest.size() != 2
                        || !rest.getFirst().equals("--dir")
                        || rest.getLast().startsWith("--"))) {
            err.print(USAGE);
            return EXIT_USAGE;
        }
        try {
            if (System.console() != null) {
                err.print("Token: ");
            }
            JoinToken token = JoinToken.read(in);
            Path agentsDir = rest.isEmpty() ? defaultAgentsDir() : Path.of(rest.getLast());
            Optional<Joined> earlier = ifNeeded ? findJoined(token, agentsDir) : Optional.empty();
            Joined joined = earlier.isPresent() ? earlier.get() : join(token, agentsDir, start, err::println);
            out.println(json ? Json.strings(joined.toJsonFields()).pretty() : joined.toDisplayText());
            return joined.exitCode();
        } catch (IOException | FormatException e) {
            String message = e instanceof AccessDeniedException denied
                    ? UnreadableFileExplainer.explain(denied)
                    : ErrorText.of(e);
            err.println(message);
            if (json) {
                out.println(Json.object().put("message", message).build().pretty());
            }
            return e instanceof JoinException failure
                    ? failure.exitCode()
                    : e instanceof FormatException ? EXIT_USAGE : JoinException.FAILED;
        }
    }

    public static Path defaultAgentsDir() {
        String named = System.getenv("HOLDFAST_AGENT_DIR");
        if (named != null && !named.isBlank()) {
            return Path.of(named);
        }
        return UnreadableFileExplainer.isRoot()
                ? JoinedAgentStarter.SYSTEMD_AGENTS_DIR
                : UnreadableFileExplainer.home().resolve(".local/state/holdfast-agent");
    }

    /**
     * Builds the payload that an operator encrypts for a joining agent.
     *
     * @param servers the nodes that a roaming agent connects to; otherwise empty
     */
    public static Json.Builder buildPayload(
            String client, Site site, Endpoint address, List<Endpoint> servers, ClientKeys keys) {
        return Json.object()
                .put("servers", servers.stream().map(Endpoint::toString).collect(Collectors.joining(" ")))
                .put("client", client)
                .put("instance", client.replaceAll("^\\.|[^A-Za-z0-9._-]", "_") + (site == Site.DR ? "-dr" : ""))
                .put("address", address.toString())
                .put("keys", Base64.getEncoder().encodeToString(keys.encoded()));
    }

    /**
     * Enrols the agent. An existing agent of the same client receives the new keys and keeps its other files.
     *
     * @param agentsDir the parent of the agent's folder
     * @param notes receives progress messages for the user
     */
    public static Joined join(JoinToken token, Path agentsDir, boolean start, Consumer<String> notes)
            throws IOException {
        if (!token.role().equals(PeerIdentity.AGENT_ROLE)) {
            throw new FormatException("role of the token", token.role(), "agent; give this one to: holdfast join");
        }
        JoinClient joinClient = new JoinClient(token, agentsDir, notes);
        JoinClient.Response response = joinClient.claim();
        JsonView payload = response.payload();
        Path agentDir = agentsDir.toAbsolutePath().normalize().resolve(payload.string("instance"));
        Path identity = agentDir.resolve("identity");
        ClientKeys keys = ClientKeys.parse(Base64.getDecoder().decode(payload.string("keys")));
        if (Files.exists(identity.resolve("client-keys"))
                && !ClientKeysFile.load(identity).client().equals(keys.client())) {
            throw new IOException(
                    "Folder "
                            + agentDir
                            + " has the keys of another client of that name. Stop its agent, move the folder away, and run the same command here again.");
        }
        new MemberCredentials(
                        response.root(), Pem.certificates(response.answer().string("chain")), joinClient.key())
                .save(identity);
        ClientKeysFile.save(keys, identity);
        TlsMaterial tls = TlsMaterial.load(identity);
        Path config = agentDir.resolve("agent.json");
        Endpoint listen = chooseListenAddress(Endpoint.parse(payload.string("address")), joinClient.lastEndpoint());
        if (Files.notExists(config)) {
            DurableFile.write(
                    config,
                    AgentConfig.initialJson(tls.identity().cluster(), listen).getBytes(StandardCharsets.UTF_8));
        }
        setServers(config, parseServers(payload));
        DurableFile.syncParent(agentDir);
        JoinedAgentStarter starter = new JoinedAgentStarter(agentDir, tls);
        String runInfo = start ? starter.start() : "Start it: " + starter.manualStartCommand();
        DurableFile.write(
                agentDir.resolve(JOINED_FILE),
                (JoinToken.digest(token.proof()) + "\n" + payload.string("client") + "\n")
                        .getBytes(StandardCharsets.UTF_8));
        return new Joined(
                payload.string("client"),
                config,
                runInfo,
                joinClient.confirm().filter(_ -> start).or(() -> findPortMismatch(config, listen)));
    }

    /** Returns the agent below {@code agentsDir} that has joined with this token, if there is one. Contacts no node. */
    public static Optional<Joined> findJoined(JoinToken token, Path agentsDir) throws IOException {
        if (!Files.isDirectory(agentsDir)) {
            return Optional.empty();
        }
        try (DirectoryStream<Path> agents =
                Files.newDirectoryStream(agentsDir.toAbsolutePath().normalize())) {
            for (Path agentDir : agents) {
                Path file = agentDir.resolve(JOINED_FILE);
                List<String> lines = Files.isRegularFile(file) ? Files.readAllLines(file) : List.of();
                if (lines.size() == 2 && lines.getFirst().equals(JoinToken.digest(token.proof()))) {
                    return Optional.of(new Joined(
                            lines.getLast(),
                            agentDir.resolve("agent.json"),
                            "It had joined with this token before; nothing was changed.",
                            Optional.empty()));
                }
            }
        }
        return Optional.empty();
    }

    private static List<Endpoint> parseServers(JsonView payload) {
        return Arrays.stream(payload.optional("servers")
                        .map(JsonView::string)
                        .orElse("")
                        .split(" ", -1))
                .filter(word -> !word.isEmpty())
                .map(Endpoint::parse)
                .toList();
    }

    /** Updates the server list, since the client's roaming setting may have changed after the file was written. */
    private static void setServers(Path config, List<Endpoint> servers) throws IOException {
        try {
            if (!AgentConfig.load(config).servers().equals(servers)) {
                String text = InputFiles.readText(config);
                DurableFile.write(config, AgentConfig.withServers(text, servers).getBytes(StandardCharsets.UTF_8));
            }
        } catch (AgentConfig.Invalid e) {
            // Reported when the agent is started, or by findPortMismatch.
        }
    }

    /** Returns a warning if the existing configuration, which a join keeps, has a different port than the nodes connect to. */
    private static Optional<String> findPortMismatch(Path config, Endpoint wanted) {
        try {
            return Optional.of(AgentConfig.load(config).listen())
                    .filter(at -> !at.port().equals(wanted.port()))
                    .map(at ->
                            "It listens at %s, and servers connect to port %s. Change 'listen' in %s, and start it again."
                                    .formatted(at, wanted.requirePort(), config));
        } catch (AgentConfig.Invalid e) {
            return Optional.ofNullable(e.getMessage());
        }
    }

    /**
     * Returns the advertised address if it is certainly local, otherwise the wildcard address. A host name may resolve
     * differently later, or to a loopback address (Debian's 127.0.1.1), and an IP address may belong to a router.
     */
    static Endpoint chooseListenAddress(Endpoint advertised, Endpoint joinEndpoint) {
        boolean isLocal;
        try {
            InetAddress address = InetAddress.getByName(advertised.host());
            isLocal = address.isLoopbackAddress()
                    ? InetAddress.getByName(joinEndpoint.host()).isLoopbackAddress()
                    : advertised.isAddress() && NetworkInterface.getByInetAddress(address) != null;
        } catch (IOException e) {
            isLocal = false;
        }
        return isLocal ? advertised : Endpoint.of("0.0.0.0", advertised.requirePort());
    }
}
