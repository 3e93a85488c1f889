package io.holdfast.agent.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.holdfast.agent.orders.GroupRestoreOrderCrypto;
import io.holdfast.agent.orders.ReadGrantCrypto;
import io.holdfast.agent.orders.SettingsPieceCodec;
import io.holdfast.agent.proto.v1.GroupKey;
import io.holdfast.agent.proto.v1.GroupOrder;
import io.holdfast.agent.proto.v1.GroupOrderBody;
import io.holdfast.agent.proto.v1.GroupReference;
import io.holdfast.agent.proto.v1.PieceFields;
import io.holdfast.agent.proto.v1.ReadSettingsRequest;
import io.holdfast.agent.proto.v1.Setting;
import io.holdfast.agent.proto.v1.SettingsDocument;
import io.holdfast.agent.proto.v1.SettingsPiece;
import io.holdfast.agent.proto.v1.WriteSettingsRequest;
import io.holdfast.agent.service.TestKeys;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.TagRule;
import io.holdfast.transport.tls.TestPki;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.SecureRandom;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a device takes, and what a stolen node or a stolen device cannot make it take. */
class DeviceSettingsHandlerTest {
    private static final TestPki PKI = new TestPki();
    private static final TlsMaterial OPERATOR = PKI.member("operator", "ada");
    private static final List<TagRule> RULES = List.of(new TagRule("North", false, 0), new TagRule("*South", true, 1));

    @TempDir
    Path temp;

    private final Instant now = Instant.now();

    /** A device with one setting. */
    private final class Thing implements SettingsAdapter {
        final UUID id = UUID.randomUUID();
        final ClientKeys keys = TestKeys.of(id);
        final TlsMaterial tls = PKI.member("agent", id.toString());
        final String tag;
        String value;
        int writes;

        Thing(String tag, String value) {
            this.tag = tag;
            this.value = value;
        }

        @Override
        public String tag() {
            return tag;
        }

        @Override
        public List<Setting> readSettings() {
            return List.of(Setting.newBuilder()
                    .setName("v")
                    .setValue(ByteString.copyFromUtf8(value))
                    .build());
        }

        @Override
        public void writeSettings(List<Setting> settings) {
            value = settings.getFirst().getValue().toStringUtf8();
            writes++;
        }

        /** A new one each time, as after a restart. */
        DeviceSettingsHandler device() {
            return new DeviceSettingsHandler(
                    () -> keys,
                    new DeviceSettingsService.Certified(id, tls),
                    new DeviceSettingsService.Note(temp.resolve(id.toString())),
                    () -> now);
        }

        ReadSettingsRequest backup() {
            return ReadSettingsRequest.newBuilder()
                    .setIdentifier("10.10.33.33:7890?READ:SETTINGS:TAG")
                    .setJob(WireCodec.bytes(id))
                    .setPiece(WireCodec.bytes(id))
                    .setFields(PieceFields.newBuilder()
                            .setClient(WireCodec.bytes(id))
                            .setClientName(tag))
                    .build();
        }

        SettingsPiece piece() throws IOException {
            return device().read(backup(), this).getPiece();
        }

        boolean take(WriteSettingsRequest.Builder request) throws IOException {
            return device().write(
                            request.setIdentifier("10.10.33.35:8890?WRITE:SETTINGS,catalog:main:TAG+SETTINGS")
                                    .build(),
                            this)
                    .getChanged();
        }
    }

    private final Thing house = new Thing("Acme South", "factory");
    private SettingsPiece north;
    private SettingsPiece south;

    @BeforeEach
    void backUpTheModels() throws IOException {
        north = new Thing("North", "warm").piece();
        south = new Thing("South", "cool").piece();
    }

    private static PieceHeader header(SettingsPiece piece) throws IOException {
        return PieceHeader.parse(piece.getHeader().toByteArray());
    }

    private static Reference root(SettingsPiece piece) throws Exception {
        return header(piece).recover(TestKeys.RECOVERY.getPrivate());
    }

    private WriteSettingsRequest.Builder order(Thing to, TlsMaterial signer, Instant signed) throws Exception {
        GroupRestoreOrderCrypto.Maker maker = new GroupRestoreOrderCrypto.Maker(UUID.randomUUID(), new SecureRandom());
        return WriteSettingsRequest.newBuilder()
                .setPiece(south)
                .setGroup(GroupKey.newBuilder()
                        .setOrder(maker.sign(List.of(root(north), root(south)), RULES, signed, signer))
                        .addPads(maker.pad(to.id, OPERATOR.chain().getFirst().getPublicKey()))
                        .addPads(maker.pad(to.id, to.tls.chain().getFirst().getPublicKey())));
    }

    private void assertRefused(Thing thing, WriteSettingsRequest.Builder request, String why) {
        String before = thing.value;
        assertThatThrownBy(() -> thing.take(request))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(why);
        assertThat(thing.value).isEqualTo(before);
    }

    @Test
    void itsOwnPieceNeedsNoSignatureAndAnothersDoes() throws Exception {
        WriteSettingsRequest.Builder own = WriteSettingsRequest.newBuilder().setPiece(house.piece());
        assertThat(house.take(own)).isFalse();
        house.value = "spoilt";

        assertThat(house.take(own.clone().setDryRun(true))).isTrue();
        assertThat(house.writes).isZero();
        assertThat(house.take(own)).isTrue();
        assertThat(house.value).isEqualTo("factory");
        assertRefused(house, own.setPiece(south), "cannot open");
    }

    @Test
    void anOrderIsObeyedOnceAndNeverAfterALaterOne() throws Exception {
        WriteSettingsRequest.Builder first = order(house, OPERATOR, now.minusSeconds(60));
        assertThat(house.take(first)).isTrue();
        assertThat(house.value).isEqualTo("cool");
        house.value = "as its people like it";

        assertThat(house.take(first)).as("the answer of the first time").isTrue();
        assertThat(house.value).isEqualTo("as its people like it");
        assertThat(house.take(order(house, OPERATOR, now))).isTrue();
        assertRefused(house, first, "a later group restore");
    }

    @Test
    void aStolenNodeCanChangeNothingOfAnOrder() throws Exception {
        assertRefused(house, order(house, OPERATOR, now).setPiece(north), "gives another one to its tag");
        assertRefused(
                house,
                order(house, OPERATOR, now).setPiece(south.toBuilder().setData(north.getData())),
                "do not belong together");
        assertRefused(
                new Thing("Acme South", "not in the group"), order(house, OPERATOR, now), "not made for this device");
        Thing east = new Thing("East", "factory");
        assertRefused(east, order(east, OPERATOR, now), "none of its rules fits");
        assertRefused(house, order(house, OPERATOR, now.minus(Duration.ofDays(8))), "seven days");
        assertRefused(house, order(house, OPERATOR, now.plus(Duration.ofDays(2))), "seven days");
        assertRefused(house, order(house, PKI.member("node", "l1"), now), "not an operator");
        assertRefused(house, order(house, house.tls, now), "not an operator");
        assertRefused(house, order(house, PKI.operator("viewer"), now), "without restore permission");

        WriteSettingsRequest.Builder swapped = order(house, OPERATOR, now).setPiece(north);
        GroupOrder.Builder order = swapped.getGroupBuilder().getOrderBuilder();
        GroupOrderBody.Builder body = GroupOrderBody.parseFrom(order.getBody()).toBuilder();
        body.getRulesBuilder(1).setReference(0);
        order.setBody(body.build().toByteString());
        assertRefused(house, swapped, "its signature is not");
    }

    @Test
    void aGrantCountsFromAnOperatorAndForTheSameTag() throws Exception {
        Thing model = new Thing("Acme South", "cool");
        SettingsPiece piece = model.piece();

        assertRefused(house, granted(piece, model.tls), "not an operator");
        assertRefused(house, granted(south, OPERATOR), "for the tag 'South'");
        assertThat(house.take(granted(piece, OPERATOR))).isTrue();
    }

    private WriteSettingsRequest.Builder granted(SettingsPiece piece, TlsMaterial signer) throws Exception {
        return WriteSettingsRequest.newBuilder()
                .setPiece(piece)
                .setGrant(ReadGrantCrypto.create(
                        header(piece),
                        root(piece),
                        List.of(house.tls.chain().getFirst().getPublicKey()),
                        signer));
    }

    @Test
    void aNodeTakesOnlyThePieceThatItHasOrdered() throws Exception {
        CatalogRecord ordered = WireCodec.record(house.id, house.backup().getFields());
        SettingsPiece good = house.piece();
        assertThat(SettingsPieceCodec.requireMatchesOrder(good, house.tag, ordered, house.id, TestKeys.DOMAIN)
                        .record()
                        .optional())
                .containsEntry("tag", house.tag);
        // With that root in a piece of its own, a thief's session would reach the model's frames.
        PieceHeader reaching =
                PieceHeader.seal(header(good).record(), house.id, false, Chunking.DEFAULT, root(south), house.keys);

        for (SettingsPiece wrong : List.of(
                south,
                good.toBuilder().setData(south.getData()).build(),
                good.toBuilder()
                        .setHeader(ByteString.copyFrom(reaching.frame()))
                        .build(),
                SettingsPieceCodec.seal("North", house.readSettings(), ordered, house.id, house.keys),
                SettingsPieceCodec.seal(
                        house.tag,
                        house.readSettings(),
                        ordered.with(0, Map.of("lock", "P999D")),
                        house.id,
                        house.keys))) {
            assertThatThrownBy(() -> SettingsPieceCodec.requireMatchesOrder(
                            wrong, house.tag, ordered, house.id, TestKeys.DOMAIN))
                    .isInstanceOf(StoreException.Corrupt.class);
        }
        assertThatThrownBy(() -> new Thing("North", "x").device().read(house.backup(), house))
                .hasMessageContaining("This device is client");
    }

    /** A group would be given it as before, and devices of another kind with it. */
    @Test
    void aHeaderWithAnotherTagThanItsSettingsIsRefused() throws Exception {
        SettingsPiece good = house.piece();
        CatalogRecord record = header(good).record();
        PieceHeader lying = PieceHeader.seal(
                record.with(record.sizeBytes(), Map.of("tag", "Doorlock")),
                house.id,
                false,
                Chunking.DEFAULT,
                root(good),
                house.keys);
        SettingsPiece sent =
                good.toBuilder().setHeader(ByteString.copyFrom(lying.frame())).build();

        assertThatThrownBy(() -> SettingsPieceCodec.open(sent, piece -> piece.open(house.keys)))
                .hasMessageContaining("another tag");
    }

    /** The steps of SETTINGS.md, with none of the product's code, on the largest settings there may be. */
    @Test
    void aFirmwareOpensAnOrderWithWhatItsTlsHas() throws Exception {
        String value = "x".repeat(SettingsPieceCodec.MAX_BYTES - 100);
        south = new Thing("South", value).piece();
        WriteSettingsRequest request = order(house, OPERATOR, now).build();
        GroupOrderBody body =
                GroupOrderBody.parseFrom(request.getGroup().getOrder().getBody());

        KeyAgreement ecdh = KeyAgreement.getInstance("ECDH");
        ecdh.init(house.tls.key());
        ecdh.doPhase(
                KeyFactory.getInstance("EC")
                        .generatePublic(
                                new X509EncodedKeySpec(body.getEphemeral().toByteArray())),
                true);
        byte[] info = ByteBuffer.allocate(33)
                .put(body.getJob().toByteArray())
                .putLong(house.id.getMostSignificantBits())
                .putLong(house.id.getLeastSignificantBits())
                .put((byte) 1)
                .array();
        byte[] key = Arrays.copyOf(
                hmac(hmac("holdfast group restore 1".getBytes(StandardCharsets.US_ASCII), ecdh.generateSecret()), info),
                16);
        for (int i = 0; i < 16; i++) {
            key[i] ^= request.getGroup().getPads(1).byteAt(i);
        }
        GroupReference reference = body.getReferences(1);
        byte[] rootKey = gcm(key, 1, reference.getRoot().concat(reference.getKey()), 32);
        byte[] root = gcm(rootKey, 0, request.getPiece().getRoot(), 64);
        byte[] data = gcm(Arrays.copyOfRange(root, 9, 41), 0, request.getPiece().getData(), 32);

        assertThat(data[0]).as("codec").isZero();
        assertThat(SettingsDocument.parseFrom(Arrays.copyOfRange(data, 5, data.length))
                        .getSettings(0)
                        .getValue()
                        .toStringUtf8())
                .isEqualTo(value);
        assertThat(request.getSerializedSize()).isLessThan(260 << 10);
    }

    private static byte[] hmac(byte[] key, byte[] message) throws Exception {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(key, "HmacSHA256"));
        return mac.doFinal(message);
    }

    /** Opens bytes of which the first ones are associated data. */
    private static byte[] gcm(byte[] key, int nonce, ByteString all, int clear) throws Exception {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                Cipher.DECRYPT_MODE,
                new SecretKeySpec(key, "AES"),
                new GCMParameterSpec(
                        128, ByteBuffer.allocate(12).putInt(8, nonce).array()));
        cipher.updateAAD(all.substring(0, clear).toByteArray());
        return cipher.doFinal(all.substring(clear).toByteArray());
    }
}
