package io.holdfast.agent.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.holdfast.agent.orders.SettingsPieceCodec;
import io.holdfast.agent.proto.v1.Setting;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FolderSettingsAdapterTest {
    @TempDir
    Path temp;

    private Path folder(String name) throws IOException {
        Path folder = Files.createDirectories(temp.resolve(name).resolve("app"));
        Files.writeString(folder.resolve("tag"), name + "\n");
        Files.writeString(folder.resolve("host.key"), "key of " + name);
        Files.writeString(folder.resolve("app.conf"), "conf of " + name);
        return folder;
    }

    private static SettingsAdapter adapter(Path folder) {
        return SettingsAdapterFactory.parse(
                "{\"folder\": \"%s\", \"tagFile\": \"%s/tag\", \"keep\": [\"*.key\"]}".formatted(folder, folder));
    }

    @Test
    void aFolderBecomesLikeAnotherButForWhatIsItsOwn() throws IOException {
        Path model = folder("model");
        Files.writeString(Files.createDirectory(model.resolve("conf.d")).resolve("secret"), "pin");
        Files.setPosixFilePermissions(model.resolve("conf.d/secret"), PosixFilePermissions.fromString("r--r-----"));
        Files.createSymbolicLink(model.resolve("enabled"), Path.of("conf.d/secret"));
        Path house = folder("house");
        Files.writeString(house.resolve("stale.conf"), "old");

        adapter(house).writeSettings(adapter(model).readSettings());

        assertThat(adapter(house).readSettings()).isEqualTo(adapter(model).readSettings());
        assertThat(adapter(model).readSettings())
                .extracting(Setting::getName)
                .containsExactly("", "app.conf", "conf.d", "conf.d/secret", "enabled");
        assertThat(house.resolve("enabled")).isSymbolicLink().hasContent("pin");
        assertThat(Files.getPosixFilePermissions(house.resolve("conf.d/secret")))
                .isEqualTo(PosixFilePermissions.fromString("r--r-----"));
        assertThat(house.resolve("stale.conf")).doesNotExist();
        assertThat(house.resolve("host.key")).hasContent("key of house");
        assertThat(adapter(house).tag()).isEqualTo("house");
        assertThat(temp.resolve("house").toFile().list()).containsExactly("app");
    }

    @Test
    void aThiefsSettingsLeadNowhereElseAndChangeNothing() throws IOException {
        Path house = folder("house");
        List<Setting> before = adapter(house).readSettings();
        Setting top = before.getFirst();
        Setting file = before.getLast();
        Setting link = Setting.newBuilder()
                .setName("out")
                .setKind(Setting.Kind.LINK)
                .setValue(ByteString.copyFromUtf8(temp.toString()))
                .build();

        for (List<Setting> wrong : List.of(
                List.of(top, named(file, "../escaped")),
                List.of(top, named(file, temp + "/escaped")),
                List.of(top, link, named(file, "out/escaped")),
                List.of(top, link, named(file, "out")),
                List.of(top, named(file, "a\0b")),
                List.of(top, file.toBuilder().setUser("nobody-here").build()),
                List.of(named(link, "")),
                List.<Setting>of())) {
            assertThatThrownBy(() -> adapter(house).writeSettings(wrong)).isInstanceOf(IOException.class);
            assertThat(adapter(house).readSettings()).isEqualTo(before);
        }
        assertThat(temp.toFile().list()).containsExactly("house");
        assertThat(temp.resolve("house").toFile().list()).containsExactly("app");

        adapter(house)
                .writeSettings(List.of(
                        top, file.toBuilder().setMode(06755).build(), named(file, "host.key"), named(file, "tag")));

        assertThat((int) Files.getAttribute(house.resolve("app.conf"), "unix:mode") & 07777)
                .isEqualTo(0755);
        assertThat(house.resolve("host.key")).hasContent("key of house");
        assertThat(adapter(house).tag()).isEqualTo("house");
    }

    private static Setting named(Setting setting, String name) {
        return setting.toBuilder().setName(name).build();
    }

    @Test
    void aLossOfPowerBetweenTheTwoRenamesLeavesTheNewSettings() throws IOException {
        Path house = folder("house");
        Path work = Files.createDirectory(house.resolveSibling(".app.holdfast"));
        Files.move(folder("next"), work.resolve("new"));
        Files.move(house, work.resolve("old"));

        assertThat(adapter(house).tag()).isEqualTo("next");
        assertThat(work).doesNotExist();
    }

    @Test
    void aLossOfPowerBeforeThemLeavesTheOldOnes() throws IOException {
        Path house = folder("house");
        Files.move(
                folder("next"),
                Files.createDirectory(house.resolveSibling(".app.holdfast")).resolve("new"));

        assertThat(adapter(house).tag()).isEqualTo("house");
        assertThat(temp.resolve("house").toFile().list()).containsExactly("app");
    }

    @Test
    void aFolderThatIsLostComesBack() throws IOException {
        Path lost = temp.resolve("lost");

        SettingsAdapterFactory.parse("{\"folder\": \"" + lost + "\", \"tag\": \"t\"}")
                .writeSettings(adapter(folder("model")).readSettings());

        assertThat(lost.resolve("app.conf")).hasContent("conf of model");
    }

    @Test
    void tooMuchIsRefusedAndNotCut() throws IOException {
        Path model = folder("model");
        Files.write(model.resolve("moduli"), new byte[SettingsPieceCodec.MAX_BYTES + 1]);

        assertThatThrownBy(adapter(model)::readSettings).hasMessageContaining("256 KiB");
    }

    @Test
    void aWrongConfigurationIsNamedWithoutItsPasswords() throws IOException {
        Path file = temp.resolve("settings.json");
        assertThatThrownBy(() -> SettingsAdapterFactory.load(file))
                .hasMessageContainingAll("There is no " + file, "keys folder")
                .hasMessageNotContaining("\"");
        Files.write(file, "{\"folder\": \"/srv/Büro\", \"tag\": \"t\"}".getBytes(Charset.forName("windows-1252")));
        assertThatThrownBy(() -> SettingsAdapterFactory.load(file)).hasMessageContaining(file + " is not UTF-8");
        Files.writeString(file, "{\"folder\": \"/srv/Büro\", \"tag\": \"t\"}");
        assertThat(SettingsAdapterFactory.load(file)).isInstanceOf(FolderSettingsAdapter.class);

        for (String wrong : List.of(
                "{\"headers\": {\"Authorization\": \"s3cret\"} oops",
                "{\"urls\": {\"a\": \"http://u:s3cret@h/\"}, \"tag\": \"t\"}",
                "{\"urls\": {\"a\": \"file:///s3cret\"}, \"tag\": \"t\"}",
                "{\"folder\": \"/etc\", \"tag\": \"t\"}",
                "{\"folder\": \"/etc/app\"}")) {
            Files.writeString(file, wrong);
            assertThatThrownBy(() -> SettingsAdapterFactory.load(file))
                    .hasMessageContaining("is wrong: expected")
                    .hasMessageNotContaining("s3cret");
        }
    }
}
