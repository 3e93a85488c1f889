package io.holdfast.node.console.actions;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.console.CommandRunner;
import io.holdfast.node.console.HostedConsole;
import io.holdfast.standard.Permission;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The forms of commands. */
@Tag("slow")
class CommandPageControllerTest extends HostedConsole {
    @Test
    void everyFormOpensAndAViewerGetsThoseAloneThatRead() throws Exception {
        String listed = get("viewer", "/do").body();
        for (CommandFormSpec command : CommandFormSpec.all()) {
            String path = CommandRunner.formPath(command);
            assertThat(get(ADMIN, path + "?0=%22%3E%3Cimg%3E").body())
                    .as(path)
                    .contains("holdfast " + command.commandName())
                    .doesNotContain("<img");
            assertThat(listed.contains('"' + path + '"')).as(path).isEqualTo(command.permission() == Permission.VIEW);
            if (command.permission() != Permission.VIEW) {
                assertThat(post("viewer", path, "").statusCode()).as(path).isEqualTo(403);
            }
        }
        assertThat(post(ADMIN, "/do/init", "0=/x").statusCode()).isEqualTo(404);
    }

    private static HttpRequest export() {
        return request(ADMIN, "/do/export")
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofString("back=/twice&csrf=token-" + ADMIN))
                .build();
    }

    @Test
    void aFormThatIsSentTwiceRunsOnce() throws Exception {
        List<String> runs = Stream.generate(() -> http.sendAsync(export(), HttpResponse.BodyHandlers.discarding()))
                .limit(2)
                .toList()
                .stream()
                .map(answer -> answer.join().headers().firstValue("Location").orElseThrow())
                .toList();
        assertThat(runs.getFirst()).contains("run=").isEqualTo(runs.getLast());

        var _ = post(ADMIN, "/do/backups", "");
        assertThat(http.send(export(), HttpResponse.BodyHandlers.discarding())
                        .headers()
                        .firstValue("Location"))
                .as("after another form, it is meant")
                .get()
                .isNotEqualTo(runs.getFirst());
    }

    @Test
    void outputIsDownloadedByItsOwnerAlone() throws Exception {
        String download = "/do/export?download=result&"
                + post(ADMIN, "/do/export", "").uri().getQuery();
        assertThat(get(ADMIN, download).body()).startsWith("# The configuration of cluster acme");
        assertThat(get("viewer", download).statusCode()).isEqualTo(404);
    }

    @Test
    void anErrorKeepsWhatWasTypedButThePassphrase() throws Exception {
        assertThat(post(ADMIN, "/do/key/add", "0=payroll&passphrase-file=wrong-zebra")
                        .body())
                .contains("does not open", "value=\"payroll\"", "sees the passphrase", "type it again")
                .doesNotContain("zebra");
        assertThat(post(ADMIN, "/do/backups", "limit=1000000").body()).contains("at most 5,000", "value=\"1000000\"");
        assertThat(post(ADMIN, "/do/apply", "file=" + "a,".repeat(200_000)).body())
                .contains("at most 256,000");
    }

    @Test
    void aNewPassphraseIsTypedTwiceAndNotWeak() throws Exception {
        String form = "0=ada&passphrase-file=wrong-zebra&new-passphrase-file=%s&again.new-passphrase-file=%s";
        for (String path : List.of("/do/key/passwd", "/do/key/passphrase/add")) {
            assertThat(get(ADMIN, path).body()).contains("name=\"again.new-passphrase-file\"");
            assertThat(post(ADMIN, path, form.formatted("a-striped-zebra", "a-stripped-zebra"))
                            .body())
                    .contains("The two passphrases differ")
                    .doesNotContain("zebra");
            for (String weak : List.of("password", "abababababab", "password++++")) {
                assertThat(post(ADMIN, path, form.formatted(weak, weak)).body()).contains("too weak");
            }
            assertThat(post(ADMIN, path, form.formatted("a-striped-zebra", "a-striped-zebra"))
                            .uri()
                            .getQuery())
                    .as("the command has run")
                    .contains("run=");
        }
    }

    @Test
    void theKeysPageLinksToTheChangeOfPassphrase() throws Exception {
        assertThat(get(ADMIN, "/keys").body()).contains("/do/key/passwd?back=%2Fkeys");
    }

    @Test
    void aConfirmationCountsForWhatWasShown() throws Exception {
        String path = "/do/retention/set";
        HttpResponse<String> asked = post(ADMIN, path, "0=keep-35-days&1=P9D");
        assertThat(asked.body()).contains("needs your confirmation");
        HttpResponse<String> again = post(ADMIN, path, confirming(asked) + "&1=P1D");
        assertThat(again.body()).contains("needs your confirmation");
        assertThat(post(ADMIN, path, confirming(again) + "&1=P1D&reason=x").body())
                .contains("keeps: P1D");
        assertThat(get(ADMIN, "/do").body()).doesNotContain("needs your confirmation");
    }

    private static String confirming(HttpResponse<String> asked) {
        return asked.uri().getQuery().replace("run=", "confirms=") + "&confirm=acme&0=keep-35-days";
    }

    @Test
    void theLineOfANewClientIsShownToWhoAddedIt() throws Exception {
        assertThat(post(ADMIN, "/start/client", "0=db1&source=/etc").body())
                .contains("Start the agent on db1", "holdfast-agent join");
        assertThat(get("viewer", "/start/client?client=db1").body())
                .contains("Start the agent on db1")
                .doesNotContain("holdfast-agent join");
    }

    @Test
    void aRefusalNamesTheFieldAndNotItsOption() throws Exception {
        for (String path : List.of("/start/client", "/do/client/add")) {
            assertThat(post(ADMIN, path, "0=db9").body())
                    .as(path)
                    .contains("Missing “Folders”", "Add “Folders”, or “System”", "<details class=\"fold\" open>")
                    .doesNotContain("Missing --source");
        }
    }
}
