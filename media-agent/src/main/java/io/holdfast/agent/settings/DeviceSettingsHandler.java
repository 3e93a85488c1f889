package io.holdfast.agent.settings;

import io.holdfast.agent.orders.GroupRestoreOrderCrypto;
import io.holdfast.agent.orders.SettingsPieceCodec;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.proto.v1.GroupOrder;
import io.holdfast.agent.proto.v1.ReadSettingsReply;
import io.holdfast.agent.proto.v1.ReadSettingsRequest;
import io.holdfast.agent.proto.v1.Setting;
import io.holdfast.agent.proto.v1.SettingsDocument;
import io.holdfast.agent.proto.v1.WriteSettingsReply;
import io.holdfast.agent.proto.v1.WriteSettingsRequest;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.WrongKey;
import io.holdfast.common.LogSanitizer;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.TagRule;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Handles {@code READ:SETTINGS} and {@code WRITE:SETTINGS} on a device, for an authenticated node. Not thread-safe.
 *
 * <table>
 * <caption>Settings that a device accepts</caption>
 * <tr><th>piece</th><th>who must have signed</th><th>tag</th></tr>
 * <tr><td>its own</td><td>nobody: only its own secret opens it</td><td>any</td></tr>
 * <tr><td>another's, by a grant</td><td>an operator</td><td>the device's own</td></tr>
 * <tr><td>another's, by a group's order</td><td>an operator, within seven days, and after the last order that the
 *     device has applied</td><td>as the order's rules say</td></tr>
 * </table>
 */
public final class DeviceSettingsHandler {

    /** How far ahead the operator's clock may be. Without a limit, one future-dated order would block all later ones. */
    private static final Duration MAX_CLOCK_SKEW = Duration.ofDays(1);

    private final Supplier<ClientKeys> keys;
    private final Trust trust;
    private final OrderStore orderStore;
    private final InstantSource clock;

    /** The device's identity and key, and the verification of operators' signatures. */
    public interface Trust {
        /** Returns the client named in the device's certificate. */
        UUID client();

        /** Returns the key agreement for the device's certificate. */
        GroupRestoreOrderCrypto.Agreement key();

        /**
         * Verifies an order and returns its terms.
         *
         * @throws WrongKey unless an operator has signed it
         */
        GroupRestoreOrderCrypto.Terms verify(GroupOrder order) throws WrongKey;

        /** Returns the piece key from an operator's grant. */
        PieceKey open(Grant grant);
    }

    /** Durably stores the last accepted group order. */
    public interface OrderStore {
        /** Returns the last accepted order, if any. */
        Optional<AppliedOrder> last() throws IOException;

        void save(AppliedOrder order) throws IOException;
    }

    /**
     * A group order that the device has accepted.
     *
     * @param changed whether the order changed the settings
     */
    public record AppliedOrder(UUID job, Instant expiry, boolean changed) {}

    public DeviceSettingsHandler(Supplier<ClientKeys> keys, Trust trust, OrderStore orderStore, InstantSource clock) {
        this.keys = keys;
        this.trust = trust;
        this.orderStore = orderStore;
        this.clock = clock;
    }

    /** Returns the device's tag and, for a backup, its sealed settings. */
    public ReadSettingsReply read(ReadSettingsRequest request, SettingsAdapter adapter) throws IOException {
        requireIdentifier(request.getIdentifier(), "READ");
        String tag = TagRule.requireTag(adapter.tag());
        ReadSettingsReply.Builder reply = ReadSettingsReply.newBuilder().setTag(tag);
        if (request.hasFields()) {
            CatalogRecord ordered =
                    WireCodec.record(WireCodec.uuid(request.getPiece(), "backup id"), request.getFields());
            // Otherwise a node could make this device seal a header that impersonates a reference
            // device.
            if (!ordered.client().equals(keys.get().client())) {
                throw new IOException(
                        "This device is client %s, not %s".formatted(keys.get().client(), ordered.client()));
            }
            UUID job = WireCodec.uuid(request.getJob(), "job id");
            reply.setPiece(SettingsPieceCodec.seal(tag, adapter.readSettings(), ordered, job, keys.get()));
        }
        return reply.build();
    }

    /** Writes the settings if they are authorized (see the class comment) and differ from the current ones. */
    public WriteSettingsReply write(WriteSettingsRequest request, SettingsAdapter adapter) throws IOException {
        requireIdentifier(request.getIdentifier(), "WRITE");
        return switch (request.getByCase()) {
            case BY_NOT_SET ->
                apply(request, adapter, SettingsPieceCodec.open(request.getPiece(), own -> own.open(keys.get())));
            case GRANT -> writeByGrant(request, adapter);
            case GROUP -> writeByGroupOrder(request, adapter);
        };
    }

    private WriteSettingsReply writeByGrant(WriteSettingsRequest request, SettingsAdapter adapter) throws IOException {
        SettingsDocument document = SettingsPieceCodec.open(request.getPiece(), trust.open(request.getGrant()));
        String tag = adapter.tag();
        if (!document.getTag().equals(tag)) {
            throw new IOException(
                    "The settings are for the tag '%s', and this device has '%s'. Only a group restore has rules for that"
                            .formatted(LogSanitizer.of(document.getTag(), 200), tag));
        }
        return apply(request, adapter, document);
    }

    private WriteSettingsReply writeByGroupOrder(WriteSettingsRequest request, SettingsAdapter adapter)
            throws IOException {
        GroupRestoreOrderCrypto.Terms order;
        Reference root;
        try {
            order = trust.verify(request.getGroup().getOrder());
            root = order.openRoot(
                    adapter.tag(),
                    trust.client(),
                    trust.key(),
                    request.getGroup().getPadsList());
        } catch (WrongKey e) {
            throw new IOException("This device rejects " + e.getMessage(), e);
        }
        Instant now = clock.instant();
        if (now.isAfter(order.expiry())
                || order.expiry()
                        .isAfter(now.plus(GroupRestoreOrderCrypto.ORDER_TTL).plus(MAX_CLOCK_SKEW))) {
            throw new IOException("The request is valid for the seven days until %s, and this device's clock says %s"
                    .formatted(order.expiry(), now));
        }
        SettingsDocument document = SettingsPieceCodec.open(request.getPiece(), header -> {
            if (!header.root().equals(root.id())) {
                throw new WrongKey("the backup: the order gives another one to its tag");
            }
            return root;
        });
        Optional<AppliedOrder> last = orderStore.last();
        if (last.isPresent() && last.get().job().equals(order.job())) {
            return reply(last.get().changed(), document);
        }
        if (last.isPresent() && !order.expiry().isAfter(last.get().expiry())) {
            throw new IOException("This device has applied a later group restore, "
                    + last.get().job());
        }
        WriteSettingsReply reply = apply(request, adapter, document);
        if (!request.getDryRun()) {
            orderStore.save(new AppliedOrder(order.job(), order.expiry(), reply.getChanged()));
        }
        return reply;
    }

    private static WriteSettingsReply apply(
            WriteSettingsRequest request, SettingsAdapter adapter, SettingsDocument document) throws IOException {
        boolean differs = !hasSettings(adapter, document.getSettingsList());
        if (differs && !request.getDryRun()) {
            adapter.writeSettings(document.getSettingsList());
        }
        return reply(differs, document);
    }

    private static boolean hasSettings(SettingsAdapter adapter, List<Setting> settings) throws IOException {
        try {
            return adapter.readSettings().equals(settings);
        } catch (RemoteException e) {
            throw e;
        } catch (IOException e) {
            return false; // unreadable settings must not prevent a restore
        }
    }

    private static WriteSettingsReply reply(boolean changed, SettingsDocument document) {
        return WriteSettingsReply.newBuilder()
                .setChanged(changed)
                .setSettings(document.getSettingsCount())
                .setBytes(document.getSerializedSize())
                .build();
    }

    private static void requireIdentifier(String text, String direction) throws IOException {
        Identifier identifier = Identifier.parse(text);
        if (!identifier.method().equals(direction)
                || !SettingsPieceCodec.isSettingsIdentifier(identifier)
                || !List.of(SettingsPieceCodec.READ_LOCATION, SettingsPieceCodec.WRITE_LOCATION)
                        .contains(identifier.location())) {
            throw new IOException("Refused %s: expected %s:%s?%s"
                    .formatted(
                            identifier,
                            direction,
                            SettingsPieceCodec.METHOD_NAME,
                            direction.equals("READ")
                                    ? SettingsPieceCodec.READ_LOCATION
                                    : SettingsPieceCodec.WRITE_LOCATION));
        }
    }
}
