package io.holdfast.node.cli.keys;

import io.holdfast.chunk.Keyring;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.Passphrase;
import io.holdfast.node.cli.support.PassphraseReader;
import io.holdfast.node.init.KeyringSlots;
import io.holdfast.node.init.ReadGrantInputs;
import io.holdfast.standard.DomainKeyResource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands for a cluster's passphrases. */
@Command(
        name = "passphrase",
        description = "Named passphrases. Each one opens every backup.",
        subcommands = {PassphraseCommand.Add.class, PassphraseCommand.Listing.class, PassphraseCommand.Remove.class},
        footer = {"", "Example: holdfast key passphrase list"})
final class PassphraseCommand {
    /** @param behind the nodes whose files the earlier passphrases may still open */
    private record Changed(String passphrase, List<String> passphrases, List<String> behind) {}

    /** @param since null, like {@code by}, while the cluster has only its initial passphrase */
    private record Named(
            String name, @Nullable Moment since, @Nullable String by) {}

    private record Listed(List<Named> passphrases, List<String> behind) {}

    static String outdatedNodesWarning(List<String> behind) {
        return behind.isEmpty()
                ? ""
                : "Not confirmed by %s: the earlier passphrases may open the MBR and store there until the node has caught up. See: holdfast key passphrase list\n"
                        .formatted(String.join(", ", behind));
    }

    /** The option for a passphrase that is to be set. */
    static final class NewPassphrase {
        @Option(
                names = "--new-passphrase-file",
                paramLabel = "FILE",
                description = "First line: the new passphrase. Default: ask.")
        private @Nullable Path file;

        char[] read() throws IOException {
            return PassphraseReader.readNew(file);
        }

        /** Reads the passphrase from its file; empty if it is to be typed. */
        Optional<char[]> readFile() throws IOException {
            return file == null ? Optional.empty() : Optional.of(read());
        }

        Keyring.Unlocked applyTo(KeyringEditor editor, String name) throws IOException {
            try (Passphrase next = new Passphrase(read())) {
                return editor.withPassphrase(name, next.chars());
            }
        }
    }

    /** Base class of the commands that write one revision of the keyring. */
    abstract static class Change extends ApiCommand {
        @Option(
                names = "--passphrase-file",
                paramLabel = "FILE",
                description = "First line: a current passphrase. Default: ask.")
        private @Nullable Path passphraseFile;

        /** The keyring's next revision, the affected passphrase's name, and a word for the output, such as "added". */
        record Edit(Keyring.Unlocked next, String name, String verb) {}

        abstract Edit edit(KeyringEditor editor) throws IOException;

        @Override
        public final int run(ClusterClient cluster, CommandOutput output) throws IOException {
            try (Passphrase passphrase = Passphrase.read(passphraseFile)) {
                KeyringEditor editor = new KeyringEditor(cluster, passphrase.chars());
                Edit edit = edit(editor);
                Saved<?> saved = editor.save(edit.next());
                List<String> behind = editor.awaitNodes();
                List<String> names =
                        List.copyOf(edit.next().keyring().passphrases().keySet());
                output.printSaved(
                        saved.with(new Changed(edit.name(), names, behind)),
                        "Passphrase %s is %s.\n%sReplace your copies of mbr.json with a node's: a copy opens with the passphrases that it was made with.\n"
                                .formatted(edit.name(), edit.verb(), outdatedNodesWarning(behind)));
                return behind.isEmpty() ? ExitCode.DONE : ExitCode.INCOMPLETE;
            }
        }
    }

    @Command(
            name = "passwd",
            description = {
                "Change the passphrase that you give, at both sites. Backups are not rewritten.",
                "Exit code 6: changed, but a node has not confirmed it yet."
            },
            footer = {"", "Example: holdfast key passwd --passphrase-file old.txt --new-passphrase-file new.txt"})
    static final class Passwd extends Change {
        @Mixin
        private NewPassphrase newPassphrase = new NewPassphrase();

        @Override
        Edit edit(KeyringEditor editor) throws IOException {
            String name = editor.keyring().name();
            return new Edit(newPassphrase.applyTo(editor, name), name, "changed");
        }
    }

    @Command(
            name = "add",
            description = "Add a passphrase, for one person or for a safe.",
            footer = {
                "",
                "Example: holdfast key passphrase add ada --passphrase-file mine.txt --new-passphrase-file ada.txt"
            })
    static final class Add extends Change {
        @Parameters(index = "0", paramLabel = "NAME", description = "Whose it is.")
        private String name = "";

        @Mixin
        private NewPassphrase newPassphrase = new NewPassphrase();

        @Override
        Edit edit(KeyringEditor editor) throws IOException {
            if (!Keyring.NAME_PATTERN.matcher(name).matches()) {
                throw CliException.usage(
                        "A passphrase cannot be named '" + name + "'; nothing was changed.",
                        "Use up to 64 letters a to z, digits and . _ @ -, starting with a letter or digit.");
            }
            var existing = editor.keyring().keyring().passphrases();
            if (existing.containsKey(name)) {
                throw CliException.failed(
                        "Passphrase " + name + " already exists; nothing was changed.",
                        "Choose another name, or change it with: holdfast key passwd");
            }
            if (existing.size() >= Keyring.MAX_PASSPHRASES) {
                throw CliException.refused(
                        "A cluster has at most %s passphrases; nothing was changed.".formatted(Keyring.MAX_PASSPHRASES),
                        "Remove one first: holdfast key passphrase remove NAME");
            }
            return new Edit(newPassphrase.applyTo(editor, name), name, "added");
        }
    }

    @Command(
            name = "remove",
            description = "Withdraw a passphrase. Give another one, which stays.",
            footer = {"", "Example: holdfast key passphrase remove ada --passphrase-file mine.txt"})
    static final class Remove extends Change {
        @Parameters(index = "0", paramLabel = "NAME", description = "See: holdfast key passphrase list.")
        private String name = "";

        @Override
        Edit edit(KeyringEditor editor) {
            if (!editor.keyring().keyring().passphrases().containsKey(name)) {
                throw CliException.failed("There is no passphrase " + name + ".", "See: holdfast key passphrase list.");
            }
            if (editor.keyring().name().equals(name)) {
                throw CliException.refused(
                        "Passphrase " + name + " is the one that you gave; nothing was changed.",
                        "Give another one, to show that the backups can still be opened.");
            }
            return new Edit(editor.withoutPassphrase(name), name, "removed");
        }
    }

    @Command(
            name = "list",
            description = "List the passphrases' names, and the nodes that lack the last change.",
            footer = {"", "Example: holdfast key passphrase list --json"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<DomainKeyResource> keys = cluster.read(ReadGrantInputs::fetchDomainKeys);
            Optional<Keyring> keyring = KeyringSlots.keyring(keys);
            List<Named> all = keyring.map(Listing::entriesOf)
                    .orElse(List.of(new Named(Keyring.INITIAL_PASSPHRASE_NAME, null, null)));
            List<String> behind = keyring.map(ring -> KeyringEditor.nodeIds(
                            KeyringEditor.outdatedNodes(cluster, KeyringEditor.nodesWithKeys(cluster), ring)))
                    .orElse(List.of());
            CliFormat.Table table = new CliFormat.Table("PASSPHRASE", "SET", "BY");
            all.forEach(one -> table.row(one.name(), CliFormat.time(one.since()), one.by() == null ? "-" : one.by()));
            output.result(
                    new Listed(all, behind), table.toString().stripTrailing() + "\n" + outdatedNodesWarning(behind));
            return ExitCode.DONE;
        }

        private static List<Named> entriesOf(Keyring keyring) {
            return keyring.passphrases().entrySet().stream()
                    .map(one -> new Named(
                            one.getKey(),
                            Moment.at(one.getValue().since()),
                            one.getValue().by()))
                    .toList();
        }
    }
}
