package io.holdfast.chaos.feature;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.drill.process.CliDriver.Result;
import io.holdfast.drill.process.InProcessCli;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The machines of a runbook, all on this one. {@code holdfast} runs in this process, {@code systemctl} and {@code
 * journalctl} are played with the cluster's processes and their logs, and the rest is bash's.
 */
final class RunbookMachines implements Runbook.Keyboard {
    private static final Pattern WORD = Pattern.compile("'[^']*'|\\S+");

    private final SmallCluster cluster;

    RunbookMachines(SmallCluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public Result type(String machine, String command) throws Exception {
        List<String> words = WORD.matcher(command)
                .results()
                .map(word -> word.group().replace("'", ""))
                .toList();
        return switch (words.getFirst()) {
            case "holdfast" -> onMachine(machine, words.subList(1, words.size()));
            case "echo" -> join(machine, words.get(1), command.endsWith("holdfast-agent join"));
            case "systemctl" -> systemctl(words.get(1), node(words.getLast()));
            case "journalctl" ->
                new Result(
                        0,
                        String.join(
                                "\n", cluster.processes.logTail(node(words.get(2)), Integer.parseInt(words.getLast()))),
                        "");
            default -> run(List.of("bash", "-c", command));
        };
    }

    /** Two commands write into the usual folders of their machine, which are elsewhere here. */
    private Result onMachine(String machine, List<String> words) throws Exception {
        if (words.getFirst().equals("recover")) {
            Path bare = cluster.folder.resolve(machine);
            Files.createSymbolicLink(
                    cluster.folder.resolve("cluster/nodes/" + machine), bare.resolve("nodes/" + machine));
            return holdfast(with(words, "--dir", bare, "--node", machine));
        }
        return holdfast(
                words.contains("recover")
                        ? with(words, "--folder", cluster.holdfast.contextFile().resolveSibling(""))
                        : words);
    }

    /** A pasted line. An agent is started as one of the cluster's processes, so that it ends with them. */
    private Result join(String machine, String token, boolean isAgent) throws Exception {
        Path file = Files.writeString(cluster.folder.resolve("token"), token);
        List<String> join = List.of("join", "--token-file", file.toString(), "--dir");
        if (!isAgent) {
            return holdfast(with(join, cluster.folder.resolve(machine)));
        }
        Result said = holdfast(with(join, cluster.folder.resolve("cluster/agents"), "--no-start"));
        Matcher agent = Pattern.compile("([^/]+)/agent.json").matcher(said.out());
        if (agent.find()) {
            cluster.processes.discard(List.of("agent-" + agent.group(1)));
            cluster.launch.startAgent(agent.group(1));
        }
        return said;
    }

    private static List<String> with(List<String> words, Object... more) {
        return Stream.concat(words.stream(), Stream.of(more).map(Object::toString))
                .toList();
    }

    /** What a person has in the environment, or types when asked, is given only where the command asks for it. */
    private Result holdfast(List<String> words) throws Exception {
        if (words.contains(">")) {
            Result said = holdfast(words.subList(0, words.indexOf(">")));
            Files.writeString(Path.of(words.getLast()), said.out());
            return said;
        }
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit = new InProcessCli().run(new PrintWriter(out), new PrintWriter(err), words.toArray(String[]::new));
        Map<String, List<String>> answers = Map.of(
                "There is no operator's context",
                        List.of("--context", cluster.holdfast.contextFile().toString()),
                "This needs a confirmation", List.of("--yes"),
                "A passphrase is needed", List.of("--passphrase-file", cluster.passphrase.toString()));
        for (Map.Entry<String, List<String>> answer : answers.entrySet()) {
            if (err.toString().contains(answer.getKey())) {
                return holdfast(with(words, answer.getValue().toArray()));
            }
        }
        return new Result(exit, out.toString(), err.toString());
    }

    private static String node(String unit) {
        return unit.replace("holdfast-server@", "");
    }

    private Result systemctl(String verb, String node) throws Exception {
        switch (verb) {
            case "restart" -> {
                Process process = cluster.processes.get(node).process();
                process.destroy();
                process.waitFor();
                cluster.launch.startServer(node);
            }
            case "start", "enable" -> cluster.launch.startServer(node);
            default -> throw new AssertionError("Nobody plays systemctl " + verb);
        }
        return new Result(0, "", "");
    }

    private Result run(List<String> command) throws Exception {
        Process process = new ProcessBuilder(command)
                .directory(cluster.folder.toFile())
                .redirectErrorStream(true)
                .start();
        String out = new String(process.getInputStream().readAllBytes(), UTF_8);
        return new Result(process.waitFor(), out, "");
    }
}
