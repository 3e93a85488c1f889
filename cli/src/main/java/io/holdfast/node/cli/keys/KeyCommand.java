package io.holdfast.node.cli.keys;

import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.DomainKeySupport;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.Passphrase;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.DomainEnrolmentKey;
import io.holdfast.node.init.DomainKeyOpener;
import io.holdfast.node.init.KeyringSlots;
import io.holdfast.node.init.RetiredDomainKeys;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import io.holdfast.transport.pki.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The keys of dedup domains. No command shows a secret, sealed or not. */
@Command(
        name = "key",
        description = "Passphrases, and the keys of dedup domains: clients with the same key share deduplicated data.",
        subcommands = {
            KeyCommand.Add.class,
            KeyCommand.Listing.class,
            KeyCommand.Show.class,
            KeyCommand.Check.class,
            KeyCommand.Remove.class,
            PassphraseCommand.Passwd.class,
            KeyRotateCommand.class,
            KeyReleaseCommand.class,
            PassphraseCommand.class
        },
        footer = {"", "Example: holdfast key list"})
public final class KeyCommand {
    /**
     * A key as it is printed.
     *
     * @param clients the names of the clients that use the key
     * @param share whether this operator can add clients to it without the passphrase
     * @param retired whether a rotation has replaced it
     */
    private record Shown(String name, UUID domain, List<String> clients, boolean share, boolean retired) {}

    private static ResourceView requireKey(ClusterClient cluster, String name) {
        return cluster.findResource(Resource.Type.DOMAIN_KEY, name)
                .orElseThrow(() -> CliException.notListed("key", name));
    }

    private static List<Shown> summarize(ClusterClient cluster, List<ResourceView> keys) throws IOException {
        List<ClientResource> clients = cluster.resources(Resource.Type.CLIENT, ClientResource::of);
        List<Shown> shown = new ArrayList<>();
        for (ResourceView key : keys) {
            UUID domain = DomainKeyResource.of(key.toResource()).domain();
            shown.add(new Shown(
                    key.name(),
                    domain,
                    clients.stream()
                            .filter(c -> c.domainKey().equals(key.name()))
                            .map(ClientResource::name)
                            .toList(),
                    DomainEnrolmentKey.load(cluster.context().identity(), domain)
                            .isPresent(),
                    RetiredDomainKeys.isRetired(key.toResource())));
        }
        return shown;
    }

    private static String formatTable(List<Shown> keys) {
        CliFormat.Table table = new CliFormat.Table("KEY", "DEDUP DOMAIN", ">CLIENTS", "A NEW CLIENT NEEDS");
        keys.forEach(k -> table.row(
                k.name(),
                k.domain().toString(),
                CliFormat.count(k.clients().size()),
                k.retired() ? "another key" : k.share() ? "nothing" : "the passphrase"));
        return table.toString();
    }

    /** A command that needs the cluster's passphrase, and wipes it afterwards. */
    public abstract static class WithPassphrase extends ApiCommand {
        @Option(
                names = "--passphrase-file",
                paramLabel = "FILE",
                description = "First line: the passphrase. Default: ask.")
        private @Nullable Path passphraseFile;

        @Override
        public final int run(ClusterClient cluster, CommandOutput output) throws IOException {
            try (Passphrase passphrase = Passphrase.read(passphraseFile)) {
                List<ResourceView> keys = cluster.resources(Resource.Type.DOMAIN_KEY);
                DomainKeyOpener opener = DomainKeyOpener.of(DomainKeySupport.toDomainKeys(keys), passphrase.chars());
                for (DomainKeyResource key : DomainKeySupport.toDomainKeys(keys)) {
                    var _ = DomainKeySupport.unlock(key, opener);
                }
                run(cluster, output, keys.stream().map(ResourceView::name).toList(), opener);
                return ExitCode.DONE;
            }
        }

        /** @param keys the names of all keys, each of which the passphrase has unlocked */
        public abstract void run(ClusterClient cluster, CommandOutput output, List<String> keys, DomainKeyOpener opener)
                throws IOException;
    }

    @Command(
            name = "add",
            description = {
                "Add a dedup domain with a key of its own.",
                "Clients of one domain can find out whether another one has the same data. Give a client with guessable secrets a domain of its own."
            },
            footer = {"", "Example: holdfast key add payroll --passphrase-file passphrase.txt"})
    static final class Add extends WithPassphrase {
        @Parameters(index = "0", paramLabel = "NAME", description = "Unique among the keys.")
        private String name = "";

        @Override
        public void run(ClusterClient cluster, CommandOutput output, List<String> keys, DomainKeyOpener opener)
                throws IOException {
            if (keys.contains(name)) {
                throw CliException.failed(
                        "Key " + name + " already exists; nothing was changed.", "Choose another name.");
            }
            Saved<ResourceView> saved = DomainKeySupport.createKey(cluster, name, opener);
            UUID domain = DomainKeyResource.of(saved.result().toResource()).domain();
            output.printSaved(
                    saved.with(new Shown(name, domain, List.of(), true, false)),
                    "Key %s is created. Give it to a client with --domain-key %s, in client add or client set."
                            .formatted(name, name));
        }
    }

    @Command(
            name = "list",
            description = "List the keys.",
            footer = {"", "Example: holdfast key list --json"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            List<Shown> keys = summarize(cluster, cluster.resources(Resource.Type.DOMAIN_KEY));
            output.result(keys, formatTable(keys));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "show",
            description = "Show a key and its clients.",
            footer = {"", "Example: holdfast key show main-key"})
    static final class Show extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "See: holdfast key list.")
        private String name = "";

        @Override
        public int run(ClusterClient cluster, CommandOutput output) throws IOException {
            Shown key = summarize(cluster, List.of(requireKey(cluster, name))).getFirst();
            String clients = key.clients().isEmpty() ? "none" : String.join(", ", key.clients());
            output.result(key, formatTable(List.of(key)) + "\nClients: " + clients);
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "check",
            description = "Check that the passphrase opens every key. Warns of an unfinished rotation.",
            footer = {"", "Example: holdfast key check --passphrase-file passphrase.txt"})
    static final class Check extends WithPassphrase {
        @Override
        public void run(ClusterClient cluster, CommandOutput output, List<String> keys, DomainKeyOpener opener)
                throws IOException {
            if (keys.isEmpty()) {
                throw CliException.failed("There are no keys to check.", "See: holdfast status.");
            }
            output.result(keys, "The passphrase opens every key: " + String.join(", ", keys));
            if (isRotationUnfinished(cluster, opener)) {
                output.note(
                        "! A key rotation is unfinished, so the former keys may still work. Finish it with this passphrase: holdfast key rotate");
            }
        }

        private static boolean isRotationUnfinished(ClusterClient cluster, DomainKeyOpener opener) throws IOException {
            Optional<Keyring.Unlocked> rotated;
            try {
                rotated = opener.unlockKeyring()
                        .filter(ring -> ring.keyring().secrets().size() > 1);
            } catch (WrongPassphrase e) {
                throw new IllegalStateException("The passphrase has opened every key", e);
            }
            if (rotated.isEmpty()) {
                return false;
            }
            List<ResourceView> keys = cluster.resources(Resource.Type.DOMAIN_KEY);
            // The member CA that has signed the keyring is the newest.
            DomainKeyResource holder = KeyringSlots.keyringHolder(DomainKeySupport.toDomainKeys(keys))
                    .orElseThrow();
            X509Certificate memberCa =
                    Pem.certificates(KeyringSlots.signerPem(holder)).getFirst();
            return new RotationProgress(keys, rotated.get()).isUnfinished(cluster.resources(Resource.Type.CLIENT))
                    || new IssuerRotation(cluster).isUnfinished(memberCa);
        }
    }

    @Command(
            name = "remove",
            description = "Remove a key. Refused while a client has it or had it, also a retired one.",
            footer = {"", "Example: holdfast key remove payroll"})
    static final class Remove extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "See: holdfast key list.")
        private String name = "";

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            UUID id = requireKey(cluster, name).id();
            if (name.equals(ClusterFolderCreator.DEFAULT_DOMAIN_KEY)) {
                throw CliException.refused("Key " + name + " cannot be removed: it is the default for clients.", "");
            }
            output.printSaved(cluster.write(api -> api.deleteResource(id)), "Removed: key " + name);
            return ExitCode.DONE;
        }
    }
}
