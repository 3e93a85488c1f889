package io.holdfast.node.cli.browse;

import io.holdfast.agent.config.AgentConfig;
import io.holdfast.agent.config.ClientKeysFile;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.CommonOptions;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that select the backup source and the keys for commands that decrypt locally. */
final class BackupReadOptions {
    @Option(
            names = "--passphrase-file",
            paramLabel = "FILE",
            description = "First line: the passphrase, where one is needed. Default: ask.")
    @Nullable
    Path passphraseFile;

    @Option(
            names = "--agent-config",
            paramLabel = "FILE",
            description = "On a client: its agent.json. Its own keys open its backups, instead of the passphrase.")
    private @Nullable Path agentConfig;

    @Mixin
    private StoreOptions stores = new StoreOptions();

    @Option(
            names = "--mbr",
            paramLabel = "FILE",
            description = "With --store: a node's mbr.json. Needed only for a store of release 0.2.")
    private @Nullable Path mbr;

    BackupReader open(CommonOptions common, CommandOutput output) throws IOException, InterruptedException {
        ClientKeys clientKeys = agentConfig == null ? null : loadClientKeys(agentConfig);
        BackupReader reader = new BackupReader(
                stores.isGiven()
                        ? stores.open(mbr, output)
                        : new ClusterBackups(ClusterClient.open(common.context(), output::note)),
                passphraseFile,
                clientKeys);
        if (stores.isGiven()) {
            try {
                reader.readClusterState();
            } catch (IOException | RuntimeException e) {
                reader.close();
                throw e;
            }
        }
        return reader;
    }

    private static ClientKeys loadClientKeys(Path config) throws IOException {
        try {
            return ClientKeysFile.load(AgentConfig.load(config).identityDir());
        } catch (AgentConfig.Invalid e) {
            throw CliException.failed(
                    e.problems().getFirst().replaceFirst(";.*", "") + ".",
                    "Name the file that the agent is started with.");
        }
    }

    /** These options for a command that by default asks an agent. */
    static final class OrAgent {
        @Option(
                names = "--no-agent",
                description = "Decrypt the names here, with the passphrase: for a client that is gone.")
        private boolean withoutAgent;

        @Mixin
        BackupReadOptions local = new BackupReadOptions();

        /** Whether an option is given that only applies to local decryption. */
        boolean isLocal() {
            return withoutAgent || local.stores.isGiven() || local.agentConfig != null;
        }
    }
}
