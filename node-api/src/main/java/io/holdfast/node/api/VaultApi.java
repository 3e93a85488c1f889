package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for vaults. They are added, changed and removed as resources. */
public interface VaultApi {

    /** The vaults, as the active site's leader knows them. While no leader answers, each is UNKNOWN. */
    @Route("GET /vaults")
    @AllowNodes("forwards reads to the leader")
    List<VaultView> vaults();

    /** Probes a vault's location, and marks it if it is empty. Returns the resource with its key sealed, but does not save it. */
    @Route(value = "POST /vaults/preparations", patience = Route.Patience.LONG)
    ResourceView prepareVault(VaultPreparation request);

    /** Starts a check of a vault's content. The vault is BUSY until that ends. */
    @Route("POST /vaults/checks")
    VaultView checkVault(VaultCheck request);

    /**
     * A vault whose location is to be prepared.
     *
     * @param vault it need not exist yet
     * @param credentials the text of a bucket's key file; absent to keep the key that the resource has
     */
    record VaultPreparation(ResourceView vault, @Nullable String credentials) {

        /** Omits the key. */
        @Override
        public String toString() {
            return "the preparation of vault " + vault.name();
        }
    }

    /**
     * A request to check a vault.
     *
     * @param name of the vault
     */
    record VaultCheck(String name) {}
}
