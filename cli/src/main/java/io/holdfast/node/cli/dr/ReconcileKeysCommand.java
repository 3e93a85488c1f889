package io.holdfast.node.cli.dr;

import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.keys.KeyCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.DomainKeySupport;
import io.holdfast.node.cli.support.PassphraseReader;
import io.holdfast.node.init.DomainKeyOpener;
import io.holdfast.node.init.ReturnedDomainKeys;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Encrypts a returned site's domain keys for the cluster's passphrases. No node can do that, since none knows a passphrase. */
@Command(
        name = "keys",
        description = {
            "Add the returned site's keys that the cluster's passphrases do not open.",
            "Needed only if the report says so, after passphrases were changed while the sites were apart."
        },
        footer = {"", "Example: holdfast reconcile keys"})
final class ReconcileKeysCommand extends KeyCommand.WithPassphrase {
    private static final String RETURNED_PASSPHRASE_OPTION = "--returned-passphrase-file";

    @Option(
            names = RETURNED_PASSPHRASE_OPTION,
            paramLabel = "FILE",
            description = "First line: the passphrase that the returned site had last. Default: ask.")
    private @Nullable Path returnedPassphraseFile;

    @Override
    public void run(ClusterClient cluster, CommandOutput output, List<String> keys, DomainKeyOpener opener)
            throws IOException {
        List<ResourceView> currentKeys = cluster.resources(Resource.Type.DOMAIN_KEY);
        List<ResourceView> returnedKeys = cluster.read(api -> api.reconcileReport()).settings().stream()
                .filter(setting -> setting.type().equals(Resource.Type.DOMAIN_KEY.word()))
                .flatMap(setting -> Optional.ofNullable(setting.theirs()).stream())
                .toList();
        Set<UUID> known = DomainKeySupport.toDomainKeys(currentKeys).stream()
                .map(DomainKeyResource::domain)
                .collect(Collectors.toSet());
        List<Resource> existing =
                currentKeys.stream().map(ResourceView::toResource).toList();
        List<Resource> missing = returnedKeys.stream()
                .map(ResourceView::toResource)
                .filter(key -> !known.contains(DomainKeyResource.of(key).domain()))
                .map(key -> ReturnedDomainKeys.copyForMerge(key, existing))
                .toList();
        if (missing.isEmpty()) {
            output.result(List.of(), "No key is missing; nothing was changed.");
            return;
        }
        List<ResourceView> resealed = new ArrayList<>();
        char[] passphrase = PassphraseReader.read(
                returnedPassphraseFile, false, "Passphrase of the returned site: ", RETURNED_PASSPHRASE_OPTION);
        try {
            DomainKeyOpener returned = DomainKeyOpener.of(DomainKeySupport.toDomainKeys(returnedKeys), passphrase);
            for (Resource copy : missing) {
                DomainKeyResource key = DomainKeyResource.of(copy);
                resealed.add(ResourceView.of(
                        opener.reseal(key, returned.open(key), new SecureRandom())
                                .toResource(copy.id()),
                        0));
            }
        } catch (WrongPassphrase e) {
            throw CliException.failed(
                    "The second passphrase does not open the returned site's keys; nothing was changed.",
                    "Use the one that applied there before it was lost.");
        } finally {
            Arrays.fill(passphrase, '\0');
        }
        List<String> names = missing.stream().map(Resource::name).toList();
        output.printSaved(
                cluster.putAll(resealed).with(names),
                "Added: %s. Now apply the clients in the report, for their secrets: holdfast reconcile"
                        .formatted(String.join(", ", names)));
    }
}
