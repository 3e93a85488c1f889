package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Smart homes: a model house of two devices, and two new houses. Those in the north keep
 * their settings in a folder, those in the south behind a REST interface. They have the example addresses, so it needs root.
 */
@Tag("gate")
class DevicesIT {
    private static final String NORTH = "Acme Corp. climate control model: xyz User info: North";
    private static final String SOUTH = "Acme Corp. climate control model: xyz User info: South";
    private static final String[] RESTORE = {"group", "restore", "--from", "Model house", "--to", "New houses"};

    /** The bodies of the REST devices, by path. */
    private final Map<String, String> rest = new ConcurrentHashMap<>();

    private SmallCluster cluster;
    private HttpServer http;

    @Test
    void theModelHouseIsRestoredToTheNewOnesAlsoWhenTheSiteIsLost() throws Exception {
        http = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        http.createContext("/", call -> {
            String path = call.getRequestURI().getPath();
            if (call.getRequestMethod().equals("PUT")) {
                rest.put(path, new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            }
            call.sendResponseHeaders(200, 0);
            call.getResponseBody().write(rest.get(path).getBytes(StandardCharsets.UTF_8));
            call.close();
        });
        http.start();
        giveLoopback("replace");
        try (SmallCluster started = new SmallCluster()) {
            cluster = started;
            build();
            exampleIdentifiersRun();
            oneDeviceGetsItsOwnBack();
            theGroupIsRestored();
            aStolenReferencesBackupIsShownAndNotSent();
            theSiteIsLostInTheMiddle();
            aDeviceThatHasNotJoinedIsNamed();
            aRevokedReferenceSetsNobody();
        } finally {
            http.stop(0);
            giveLoopback("del");
        }
    }

    private static void giveLoopback(String verb) throws Exception {
        String script =
                "PATH=$PATH:/usr/sbin:/sbin; for a in 33.33 33.34 33.35 11.44; do ip address $0 10.10.$a/32 dev lo; done";
        assertThat(new ProcessBuilder("sh", "-ec", script, verb).start().waitFor())
                .isZero();
    }

    private void build() throws Exception {
        Json group = Json.parse(cluster.says(0, "group", "list", "--json"));
        JsonView info = group.view().list().getFirst().get("info");
        for (String name : List.of("Model house", "New houses")) {
            cluster.says(
                    0,
                    "group",
                    "add",
                    name,
                    "--schedule",
                    info.string("schedule"),
                    "--policy",
                    info.string("policy"),
                    "--device",
                    info.string("device"));
        }
        device("model-north", "Model house", "10.10.33.33:7890", folder("model-north", "target = 23"));
        device("model-south", "Model house", "10.10.33.34:6543", http("model-south", 19));
        device("thermostat-7", "New houses", "10.10.33.35:8890", folder("thermostat-7", "factory"));
        device("thermostat-8", "New houses", "10.10.11.44:6543", http("thermostat-8", 0));
    }

    private Path conf(String device) {
        return cluster.folder.resolve(device + "/etc/climate/climate.conf");
    }

    private String folder(String device, String content) throws Exception {
        Files.createDirectories(conf(device).getParent());
        Files.writeString(conf(device), content);
        return "{\"folder\": \"%s\", \"tag\": \"%s\"}".formatted(conf(device).getParent(), NORTH);
    }

    private String http(String device, int target) {
        rest.put("/" + device + "/tag", SOUTH + "\n");
        rest.put("/" + device + "/settings", body(device, target));
        String url = "http://127.0.0.1:" + http.getAddress().getPort() + "/" + device;
        return "{\"urls\": {\"main\": \"%s/settings\"}, \"tagUrl\": \"%s/tag\", \"keep\": [\"serial\"]}"
                .formatted(url, url);
    }

    private static String body(String serial, int target) {
        return Json.object().put("serial", serial).put("target", target).build().print();
    }

    private void device(String name, String group, String address, String settings) throws Exception {
        String said =
                cluster.says(0, "client", "add", name, "--method", "settings", "--group", group, "--address", address);
        assertThat(said).contains("data/settings.json").doesNotContain("SUSPENDED");
        Path data = new ProgramCommandLines(cluster.folder.resolve("cluster"))
                .agentConfig(name + "-local")
                .resolveSibling("data");
        Files.writeString(Files.createDirectories(data).resolve("settings.json"), settings);
        cluster.launch.startAgent(name + "-local");
    }

    private String storage() throws Exception {
        return Identifier.parse(cluster.holdfast.pieces().getFirst().location().logical())
                .endpoint()
                .toString();
    }

    private PieceView newest(String client) throws Exception {
        return cluster.holdfast.pieces().stream()
                .filter(p -> p.clientName().equals(client) && !p.facts().isUndoCopy())
                .findFirst()
                .orElseThrow();
    }

    /** An example identifier, with its placeholder filled in. */
    private String typed(String example) throws Exception {
        String catalog = "catalog:" + newest("model-south").originCatalog();
        return example.replace("<catalog specs>", catalog).replace("<more params>", catalog);
    }

    private void exampleIdentifiersRun() throws Exception {
        assertThat(cluster.holdfast.execute(with("--dry-run")).err()).contains("model-north has no backup");
        assertThat(cluster.says(0, "backup", "model-south")).contains("COMPLETE", SOUTH);
        String into = storage() + "?WRITE:dedupe?/mtree/backup";
        String from = storage() + "?READ:dedupe,piece:%s?/mtree/backup";
        String passphrase = "--passphrase-file=" + cluster.passphrase;

        cluster.says(0, "job", "run", typed("10.10.33.33:7890?READ:SETTINGS:TAG"), into);
        assertThat(newest("model-north").optional()).containsEntry("tag", NORTH);
        String north = from.formatted(newest("model-north").piece());
        cluster.says(
                0,
                "job",
                "run",
                north,
                typed("10.10.33.35:8890?WRITE:SETTINGS,<catalog specs>:TAG+SETTINGS"),
                passphrase);
        assertThat(conf("thermostat-7")).hasContent("target = 23");

        cluster.says(0, "job", "run", typed("10.10.11.44:6543?READ:SETTINGS,<more params>?TAG"), into);
        assertThat(newest("thermostat-8").optional()).containsEntry("tag", SOUTH);
        String write = typed("10.10.11.44:6543?WRITE:SETTINGS,<more params>?TAG+SETTINGS");
        assertThat(cluster.says(1, "job", "run", north, write, passphrase)).contains("The settings are for the tag");
        cluster.says(0, "job", "run", from.formatted(newest("model-south").piece()), write, passphrase);
        assertThat(rest).containsEntry("/thermostat-8/settings", body("thermostat-8", 19));
    }

    private void oneDeviceGetsItsOwnBack() throws Exception {
        Files.writeString(conf("model-north"), "spoilt");
        assertThat(cluster.says(0, "restore", "model-north", "--dry-run")).contains("would be replaced");
        assertThat(conf("model-north")).hasContent("spoilt");
        cluster.says(0, "restore", "model-north");
        assertThat(conf("model-north")).hasContent("target = 23");
    }

    private String[] with(String... more) {
        return Stream.concat(Stream.of(RESTORE), Stream.of(more)).toArray(String[]::new);
    }

    private void reset() throws Exception {
        folder("thermostat-7", "factory");
        http("thermostat-8", 0);
    }

    private void assertRestored() {
        assertThat(conf("thermostat-7")).hasContent("target = 23");
        assertThat(rest).containsEntry("/thermostat-8/settings", body("thermostat-8", 19));
    }

    private void theGroupIsRestored() throws Exception {
        reset();
        String passphrase = "--passphrase-file=" + cluster.passphrase;
        tagsCountOnceTheyAreRecorded();
        assertThat(cluster.says(0, with("--dry-run"))).containsPattern("thermostat-8 +WOULD_RESTORE +model-south");
        assertThat(stops(3, with(passphrase)))
                .contains("+ climate.conf", "--piece " + newest("model-north").piece())
                .doesNotContain("target = 23");
        assertThat(conf("thermostat-7")).hasContent("factory");

        cluster.says(0, "client", "set", "thermostat-8", "--tag", NORTH);
        assertThat(cluster.says(6, with(passphrase, seen("model-north"), seen("model-south"))))
                .contains("1 RESTORED, 1 FAILED", "' is configured");
        assertThat(cluster.says(1, "backup", "thermostat-8")).contains("' is configured");
        assertThat(cluster.holdfast.status().alarms())
                .anyMatch(alarm -> alarm.subject().equals("client thermostat-8"));
        cluster.says(0, "client", "set", "thermostat-8", "--tag", "");

        rest.put("/thermostat-8/tag", SOUTH.replace("xyz", "xyz-2"));
        assertThat(cluster.says(6, with("--dry-run"))).containsPattern("thermostat-8 +NO_MATCH");
        cluster.says(0, "client", "set", "thermostat-8", "--tag", SOUTH.replace("xyz", "xyz-2"));
        assertThat(cluster.says(0, with(passphrase, "--match", "Acme * South=model-south")))
                .contains("1 RESTORED, 1 UNCHANGED");
        assertRestored();
        cluster.await(
                () -> cluster.says(0, "audit", "list"),
                log -> Stream.of("prepare group restore", "start group restore", "end group restore")
                        .allMatch(log::contains));
        cluster.says(0, "client", "set", "thermostat-8", "--tag", SOUTH);
    }

    private String stops(int exit, String... command) {
        CliDriver.Result said = cluster.holdfast.execute(command);
        assertThat(said.exit()).as(said.err()).isEqualTo(exit);
        return said.err();
    }

    private String seen(String model) throws Exception {
        return "--piece=" + newest(model).piece();
    }

    private void tagsCountOnceTheyAreRecorded() {
        assertThat(cluster.says(1, with("--dry-run"))).containsPattern("thermostat-8 +UNCONFIRMED +model-south");
        String job = Json.parse(cluster.says(0, "group", "restores", "--json"))
                .view()
                .list()
                .getFirst()
                .string("id");
        assertThat(stops(2, "group", "restores", job, "--record-tags")).contains("--yes");
        assertThat(cluster.says(0, "group", "restores", job, "--record-tags", "--yes"))
                .contains("2 devices");
    }

    private void aStolenReferencesBackupIsShownAndNotSent() throws Exception {
        reset();
        String passphrase = "--passphrase-file=" + cluster.passphrase;
        String good = seen("model-north");
        Files.writeString(conf("model-north"), "target = 23\nbackdoor = on");
        cluster.says(0, "backup", "model-north");

        assertThat(stops(3, with(passphrase, "--lines")))
                .contains("~ climate.conf", "+ backdoor = on", "settings of model-north are not confirmed");
        assertThat(conf("thermostat-7")).hasContent("factory");
        cluster.says(0, with(passphrase, good));
        assertRestored();

        // A new backup of the settings that were chosen needs nobody.
        Files.writeString(conf("model-north"), "target = 23");
        cluster.says(0, "backup", "model-north");
    }

    private void theSiteIsLostInTheMiddle() throws Exception {
        reset();
        cluster.await(
                cluster.holdfast::pieces, all -> all.stream().allMatch(p -> p.protection() == Protection.DR_PROTECTED));
        RehearsalView rehearsal = cluster.holdfast.rehearse();
        assertThat(rehearsal.problems()).isEmpty();
        assertThat(rehearsal.samples())
                .isNotEmpty()
                .allMatch(sample -> sample.how().equals("RESTORED"));
        cluster.processes.kill(List.of("agent-thermostat-8-local"));
        String job = Json.parse(cluster.says(0, with("--passphrase-file=" + cluster.passphrase, "--no-wait", "--json")))
                .string("id");
        cluster.await(() -> cluster.says(0, "group", "restores", job), shown -> shown.contains("1 RESTORED, 1 SILENT"));

        cluster.processes.kill(List.of("l1"));
        cluster.await(cluster.holdfast::failover, _ -> true);
        cluster.launch.startAgent("thermostat-8-local");

        assertThat(cluster.says(0, "group", "restores", job, "--wait")).contains("COMPLETE. 2 RESTORED");
        assertRestored();
        JobView atDr =
                cluster.ended(cluster.holdfast.startBackup("thermostat-7").id());
        assertThat(atDr.state()).as(atDr.message()).isEqualTo(JobView.State.COMPLETE);
    }

    private void aDeviceThatHasNotJoinedIsNamed() {
        assertThat(cluster.says(0, "client", "add", "thermostat-9", "--method", "settings"))
                .contains("data/settings.json");
        cluster.says(0, "client", "set", "thermostat-9", "--group", "New houses");

        assertThat(cluster.says(6, with("--passphrase-file=" + cluster.passphrase)))
                .contains("2 UNCHANGED, 1 SKIPPED", "had not joined");
    }

    private void aRevokedReferenceSetsNobody() {
        cluster.says(0, "client", "revoke", "model-north", "--reason", "stolen", "--yes");
        CliDriver.Result said = cluster.holdfast.execute(with("--dry-run"));
        assertThat(said.exit()).isEqualTo(3);
        assertThat(said.err()).contains("model-north was revoked", "--at");
    }
}
