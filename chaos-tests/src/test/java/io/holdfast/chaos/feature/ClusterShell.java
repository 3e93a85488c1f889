package io.holdfast.chaos.feature;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Runs the real command in bash, as an operator of a cluster would. */
final class ClusterShell {
    private ClusterShell() {}

    /** Runs a script in the cluster's folder; {@code $S} is the source there. @return all that it printed */
    static String run(SmallCluster cluster, int exit, String script) throws Exception {
        Path home =
                Path.of(System.getProperty("holdfast.home")).toAbsolutePath().normalize();
        Path printed = Files.createTempFile(cluster.folder, "printed", ".txt");
        ProcessBuilder shell = new ProcessBuilder("timeout", "600", "bash", "-euo", "pipefail", "-c", script)
                .directory(cluster.folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(printed.toFile());
        Map<String, String> environment = shell.environment();
        environment.remove("JAVA_TOOL_OPTIONS");
        // With so little data, a third of a command's time would go to the optimising compiler.
        environment.put("HOLDFAST_JAVA_OPTS", "@" + home.resolve("ops/jvm/test.options"));
        environment.put("PATH", home + ":" + environment.get("PATH"));
        environment.put("KIT", home.resolve("standard/kit").toString());
        environment.put("S", cluster.source.toString());
        environment.put("HOLDFAST_NO_BUILD", "1");
        environment.put(
                "HOLDFAST_CONTEXT",
                cluster.folder.resolve("cluster/operator/context.json").toString());
        int code = shell.start().waitFor();
        String text = new String(Files.readAllBytes(printed), UTF_8);
        assertThat(code).as("%s%n%s", script, text).isEqualTo(exit);
        return text;
    }
}
