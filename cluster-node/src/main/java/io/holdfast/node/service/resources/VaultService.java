package io.holdfast.node.service.resources;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.VaultApi;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.state.MixedVersionGuard;
import io.holdfast.node.vaults.VaultFeeders;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Resource;
import java.util.List;
import java.util.Optional;

/** Serves the state, the preparation and the checks of vaults. */
public record VaultService(VaultFeeders feeders, MixedVersionGuard versionGuard) implements VaultApi {

    /** The sealed key becomes a part of the cluster state. */
    private static final int MAX_KEY_CHARS = 16 << 10;

    @Override
    public List<VaultView> vaults() {
        return feeders.views();
    }

    @Override
    public ResourceView prepareVault(VaultPreparation request) {
        Resource vault = ResourceService.validate(request.vault());
        if (vault.type() != Resource.Type.VAULT) {
            throw ApiException.usage("Refused: " + vault.name() + " is not a vault", "See: holdfast vault list");
        }
        Optional<String> key = Optional.ofNullable(request.credentials());
        if (key.filter(text -> text.isBlank() || text.length() > MAX_KEY_CHARS).isPresent()) {
            throw ApiException.usage(
                    "Refused: the file given with --credentials is empty, or too long for a key",
                    "See: holdfast vault add --help");
        }
        // No place is marked for a vault that could not be saved.
        versionGuard.requireSupported(new StateCommand.PutResource(vault, StateCommand.ANY_VERSION));
        return ResourceView.of(feeders.prepare(vault, key), request.vault().version());
    }

    @Override
    public VaultView checkVault(VaultCheck request) {
        feeders.check(view(request.name()).name());
        return view(request.name());
    }

    private VaultView view(String name) {
        return vaults().stream()
                .filter(vault -> vault.name().equals(name))
                .findFirst()
                .orElseThrow(() -> ApiException.notFound("There is no vault " + name, "See: holdfast vault list"));
    }
}
