package io.holdfast.node.cli.forms;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.cli.HoldfastCommand;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Rights;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/** The table of offers against the commands that there are. */
class CommandFormSpecTest {
    private static final Map<String, CommandSpec> COMMANDS = new TreeMap<>();

    @BeforeAll
    static void readTheCommands() {
        HoldfastCommand.line().getSubcommands().values().forEach(CommandFormSpecTest::collect);
    }

    private static void collect(CommandLine line) {
        Object command = line.getCommand();
        if (command instanceof Callable<?> || command instanceof Runnable) {
            COMMANDS.put(line.getCommandSpec().qualifiedName().substring("holdfast ".length()), line.getCommandSpec());
        }
        line.getSubcommands().values().forEach(CommandFormSpecTest::collect);
    }

    @Test
    void everyCommandIsOfferedOrExcludedWithAReason() {
        List<String> listed = Stream.concat(
                        CommandFormSpec.all().stream().map(CommandFormSpec::commandName),
                        CommandFormSpec.exclusionReasons().keySet().stream())
                .toList();
        assertThat(COMMANDS.keySet().stream().filter(c -> !listed.contains(c)))
                .as("commands that lack a line in offers.txt")
                .isEmpty();
        assertThat(listed).doesNotHaveDuplicates().isSubsetOf(COMMANDS.keySet());
        assertThat(CommandFormSpec.exclusionReasons().values()).allMatch(reason -> reason.endsWith("."));
        assertThat(CommandFormSpec.all().stream()
                        .filter(o -> o.permission() == Permission.VIEW)
                        .map(CommandFormSpec::commandName))
                .noneMatch(words -> words.matches(".* (add|set|remove|revoke)"));
    }

    @Test
    void aFormHasAllThatItsCommandNeedsAndNoPathOfTheNode() {
        for (CommandFormSpec offer : CommandFormSpec.all()) {
            CommandSpec spec = Objects.requireNonNull(COMMANDS.get(offer.commandName()));
            List<String> keys = new FormFieldFactory(offer)
                    .fieldsOf(spec).stream().map(FormField::key).toList();
            assertThat(keys)
                    .as(offer.commandName())
                    .doesNotHaveDuplicates()
                    .doesNotContain(
                            "context", "config", "back", "confirm", "confirms", "csrf", "run", "preview", "download");
            assertThat(offer.hints().stream().map(h -> h.replaceAll("^-|=.*", "")))
                    .as(offer.commandName())
                    .isSubsetOf(spec.args().stream().map(FormFieldFactory::key).toList());
            for (ArgSpec arg : spec.args()) {
                String what = offer.commandName() + " " + FormFieldFactory.key(arg);
                assertThat(arg.interactive())
                        .as("%s would read the node's input", what)
                        .isFalse();
                assertThat(arg.auxiliaryTypes()).as(what).doesNotContain(java.io.File.class);
                if (arg.required()) {
                    assertThat(keys).as(what).contains(FormFieldFactory.key(arg));
                } else if (arg.type() == Path.class) {
                    assertThat(arg.initialValue())
                            .as("%s has a default on the node's disk", what)
                            .isNull();
                }
            }
        }
    }

    @Test
    void noFormReadsAStoreOnTheNodesDisk() {
        for (String words : List.of("backups", "ls")) {
            assertThat(CommandFormSpec.find(words).orElseThrow().inputs())
                    .extracting(FormField::key)
                    .doesNotContain("store", "endpoint", "credentials", "ca", "mbr");
        }
    }

    @Test
    void whatIsAboutTheWholeClusterIsNotOfferedWithinAScope() {
        Rights rights = Rights.parse("backup-operator:group=web");
        assertThat(CommandFormSpec.all().stream()
                        .filter(o -> o.isAvailableTo(rights))
                        .map(CommandFormSpec::commandName))
                .contains("backup", "client add", "jobs")
                .doesNotContain("gc status", "policy set", "restore");
    }

    @Test
    void aFieldIsMadeForPeople() {
        CommandFormSpec add = CommandFormSpec.find("client add").orElseThrow();
        assertThat(add.inputs().stream()
                        .filter(i -> !i.advanced())
                        .map(i -> i.label() + " " + i.form() + " " + i.referencedType()))
                .containsExactly(
                        "Name TEXT ",
                        "Folders LINES ",
                        "Address TEXT ",
                        "DR address TEXT ",
                        "Laptop, or behind NAT TRUTH ",
                        "Critical TRUTH ",
                        "Group TEXT group");
        assertThat(add.description()).startsWith("Add a client").doesNotContain("folders are written");
    }

    @Test
    void theLineIsForAShellAndHasNoSecret() {
        assertThat(FilledCommandForm.of("upgrade", Map.of()).shellCommand()).isEqualTo("holdfast upgrade --check");
        assertThat(FilledCommandForm.of(
                                "client add",
                                Map.of(
                                        "0",
                                        "db1",
                                        "source",
                                        "/it's\r\n\r\n/$(id)",
                                        "owner",
                                        "@x",
                                        "group",
                                        "",
                                        "passphrase-file",
                                        "correct horse"))
                        .shellCommand())
                .isEqualTo(
                        "holdfast client add db1 --source '/it'\\''s' --source '/$(id)' --passphrase-file passphrase.txt --owner=@x --invite");
        assertThat(FilledCommandForm.of("policy set", Map.of("0", "-x", "rpo", "", "reason", ""))
                        .shellCommand())
                .isEqualTo("holdfast policy set --rpo '' -- -x");
    }
}
