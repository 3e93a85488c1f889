package io.holdfast.node.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.holdfast.agent.orders.GroupRestoreOrderCrypto;
import io.holdfast.agent.orders.SettingsPieceCodec;
import io.holdfast.agent.proto.v1.GroupOrder;
import io.holdfast.agent.proto.v1.GroupOrderBody;
import io.holdfast.agent.proto.v1.PieceFields;
import io.holdfast.agent.proto.v1.SettingsPiece;
import io.holdfast.agent.settings.SettingsAdapter;
import io.holdfast.agent.settings.SettingsAdapterFactory;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.WrongKey;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.TagRule;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** What devices and nodes say to each other of settings, and the file that says where those are. */
final class SettingsTargets {
    private static final UUID ID = new UUID(1, 1);

    private SettingsTargets() {}

    static List<Target> all(Path temp) throws Exception {
        Path folder =
                Files.createDirectories(temp.resolve("settings/app/conf.d")).getParent();
        Files.writeString(folder.resolve("conf.d/a.conf"), "a = 1\n");
        Files.createSymbolicLink(folder.resolve("b.conf"), Path.of("conf.d/a.conf"));
        String ofFolder = "{\"folder\": \"" + folder + "\", \"tag\": \"South\", \"keep\": [\"*.key\"]}";
        String ofUrls =
                "{\"urls\": {\"a\": \"http://h/a\"}, \"tagUrl\": \"http://h/\", \"tagFields\": [\"m\"], \"headers\": {\"A\": \"b\"}}";
        SettingsAdapter adapter = SettingsAdapterFactory.parse(ofFolder);
        ClientKeys keys = TestCluster.keys(ID);
        CatalogRecord ordered = WireCodec.record(
                ID, PieceFields.newBuilder().setClient(WireCodec.bytes(ID)).build());
        SettingsPiece piece = SettingsPieceCodec.seal("South", adapter.readSettings(), ordered, ID, keys);
        Reference root = PieceHeader.parse(piece.getHeader().toByteArray()).open(keys);
        TlsMaterial operator = new TestPki(ID).of("operator", "ada");
        GroupRestoreOrderCrypto.Maker maker = new GroupRestoreOrderCrypto.Maker(ID, new SecureRandom());
        GroupOrder order = maker.sign(List.of(root), List.of(new TagRule("S*", true, 0)), Instant.now(), operator);
        List<ByteString> pads =
                List.of(maker.pad(ID, operator.chain().getFirst().getPublicKey()));
        return List.of(
                new Target(
                        "settings-json",
                        Stream.of(ofFolder, ofUrls)
                                .map(text -> text.getBytes(StandardCharsets.UTF_8))
                                .toList(),
                        Optional.empty(),
                        bytes -> SettingsAdapterFactory.parse(new String(bytes, StandardCharsets.UTF_8)),
                        Set.of(FormatException.class)),
                of("settings-piece", piece, bytes -> {
                    SettingsPiece sent = SettingsPiece.parseFrom(bytes);
                    var _ = SettingsPieceCodec.requireMatchesOrder(sent, "South", ordered, ID, keys.domain());
                    var _ = SettingsPieceCodec.open(sent, header -> header.open(keys));
                }),
                of(
                        "settings-folder",
                        SettingsPieceCodec.open(piece, _ -> root),
                        bytes -> adapter.writeSettings(
                                SettingsPieceCodec.parseDocument(bytes).getSettingsList())),
                of(
                        "group-order",
                        GroupOrderBody.parseFrom(order.getBody()),
                        bytes -> GroupRestoreOrderCrypto.parseUnverified(order.toBuilder()
                                        .setBody(ByteString.copyFrom(bytes))
                                        .build())
                                .openRoot("South", ID, GroupRestoreOrderCrypto.Agreement.of(operator.key()), pads)));
    }

    private static Target of(String name, Message sample, Target.Parser parser) {
        return new Target(
                name,
                List.of(sample.toByteArray()),
                Optional.of(sample),
                parser,
                Set.of(IOException.class, FormatException.class, WrongKey.class));
    }
}
