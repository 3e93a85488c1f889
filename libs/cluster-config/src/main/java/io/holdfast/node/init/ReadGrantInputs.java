package io.holdfast.node.init;

import io.holdfast.agent.orders.ReadGrantCrypto;
import io.holdfast.agent.orders.SettingsPieceCodec;
import io.holdfast.agent.proto.v1.SettingsDocument;
import io.holdfast.agent.proto.v1.SettingsPiece;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.WrongKey;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.SealedPiece;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.TagRule;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The inputs, besides the passphrase, for letting one client's agents read another client's piece.
 *
 * @param readers keys of these agents
 */
public record ReadGrantInputs(
        PieceView piece, SealedPiece sealed, List<PublicKey> readers, List<DomainKeyResource> domains) {
    /**
     * Fetches the inputs from a node.
     *
     * @param reader name or id of the client whose agents will read the piece
     * @return empty when the piece is the reader's own; and for an unknown reader, which the node will refuse
     */
    public static Optional<ReadGrantInputs> fetch(NodeApi api, UUID piece, String reader) {
        PieceView view = api.piece(piece);
        return resources(api, Resource.Type.CLIENT)
                .filter(client ->
                        client.name().equals(reader) || client.id().toString().equals(reader))
                .findFirst()
                .filter(client -> !client.id().equals(view.client()))
                .map(client -> new ReadGrantInputs(
                        view, api.sealedPiece(piece), AgentPublicKey.all(client), fetchDomainKeys(api)));
    }

    /** Fetches the inputs for a group restore's reference backups, without readers: devices get their keys separately. */
    public static List<ReadGrantInputs> fetch(NodeApi api, List<PieceView> pieces) {
        List<DomainKeyResource> domains = fetchDomainKeys(api);
        return pieces.stream()
                .map(view -> new ReadGrantInputs(view, api.sealedPiece(view.piece()), List.of(), domains))
                .toList();
    }

    /**
     * Fetches the encrypted domain keys.
     *
     * @throws ApiException if the caller is not allowed to see them
     */
    public static List<DomainKeyResource> fetchDomainKeys(NodeApi api) {
        List<DomainKeyResource> all = resources(api, Resource.Type.DOMAIN_KEY)
                .map(DomainKeyResource::of)
                .toList();
        if (all.stream().anyMatch(key -> key.slots().isEmpty())) {
            throw ApiException.forbidden(
                    "Refused: you may not open a client's backups for another client, or with the passphrase",
                    "Ask somebody with the role DR operator or administrator to do it");
        }
        return all;
    }

    private static Stream<Resource> resources(NodeApi api, Resource.Type type) {
        return api.resources(type.word()).stream().map(ResourceView::toResource);
    }

    /**
     * Re-encrypts the backup's key for the readers and returns the grant in base64url.
     *
     * @param passphrase wiped here
     * @param operator who signs it
     * @throws ApiException FAILED when the passphrase is wrong, or the piece does not open
     */
    public String createGrant(char[] passphrase, TlsMaterial operator) throws IOException {
        Reference root = openRoots(List.of(this), passphrase).getFirst();
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(ReadGrantCrypto.create(header(), root, readers, operator)
                        .toByteArray());
    }

    /**
     * Decrypts a device's settings backup. Frames are content-addressed, so every device reads the same from this root.
     *
     * @throws ApiException FAILED if the backup has no readable settings
     */
    public SettingsDocument openSettings(Reference root) {
        try {
            byte[] frames = Base64.getDecoder().decode(Objects.toString(sealed.settings(), ""));
            return SettingsPieceCodec.open(SettingsPiece.parseFrom(frames), header -> {
                if (!header.root().equals(root.id())) {
                    throw new WrongKey("the data: it belongs to another backup");
                }
                return root;
            });
        } catch (IOException e) {
            throw ApiException.failed(
                    "Backup %s of %s holds no settings that can be read: %s."
                            .formatted(
                                    piece.piece(),
                                    piece.clientName(),
                                    LogSanitizer.of(String.valueOf(e.getMessage()), 200)),
                    "Check that device, or take an earlier backup; see: holdfast backups --client "
                            + piece.clientName());
        }
    }

    private PieceHeader header() throws StoreException.Corrupt {
        return PieceHeader.parse(Base64.getDecoder().decode(sealed.header()));
    }

    /**
     * Decrypts the root references of the backups.
     *
     * @param passphrase wiped here
     * @throws ApiException FAILED when the passphrase is wrong, or a piece does not open
     */
    public static List<Reference> openRoots(List<ReadGrantInputs> pieces, char[] passphrase) throws IOException {
        Map<UUID, PrivateKey> keysByDomain = new HashMap<>();
        try {
            DomainKeyOpener keys = DomainKeyOpener.of(
                    pieces.isEmpty() ? List.of() : pieces.getFirst().domains(), passphrase);
            List<Reference> roots = new ArrayList<>();
            for (ReadGrantInputs one : pieces) {
                roots.add(one.openRoot(keys, keysByDomain));
            }
            return roots;
        } finally {
            Arrays.fill(passphrase, '\0');
        }
    }

    /** Caches recovery keys in {@code keysByDomain}, because decrypting one takes about a second. */
    private Reference openRoot(DomainKeyOpener keys, Map<UUID, PrivateKey> keysByDomain) throws IOException {
        try {
            PieceHeader header = header();
            String tag = piece.optional().get(TagRule.FIELD);
            if (tag != null
                    && !(header.record().piece().equals(piece.piece())
                            && header.record().client().equals(piece.client())
                            && tag.equals(header.record().optional().get(TagRule.FIELD)))) {
                throw new WrongKey("it has another device or tag than the catalog says");
            }
            PrivateKey key = keysByDomain.get(header.domain());
            if (key == null) {
                key = keys.open(domainKeyOf(header)).recoveryKey().privateKey();
                keysByDomain.put(header.domain(), key);
            }
            return header.recover(key);
        } catch (WrongPassphrase e) {
            throw ApiException.failed(
                    "The passphrase does not open the backups of client %s; nothing was read."
                            .formatted(piece.clientName()),
                    "Use a current passphrase of the cluster.");
        } catch (WrongKey | StoreException.Corrupt e) {
            throw ApiException.failed(
                    "Backup " + piece.piece() + " cannot be opened: " + e.getMessage() + ".",
                    "See where else it is kept: holdfast backups.");
        }
    }

    private DomainKeyResource domainKeyOf(PieceHeader header) {
        return domains.stream()
                .filter(key -> key.domain().equals(header.domain()))
                .findFirst()
                .orElseThrow(() -> ApiException.failed(
                        "The cluster state has no key of the dedup domain of backup %s.".formatted(piece.piece()),
                        "The cluster state is incomplete; see: holdfast status."));
    }
}
