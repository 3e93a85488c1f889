package io.holdfast.node.cli.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.Setting;
import io.holdfast.agent.proto.v1.SettingsDocument;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SettingsDiffTest {
    private static final Setting HEAT = value("heat", "day = 21\npassword = old\nnight = 17\n");
    private static final Setting TIMES = value("times", "6-22");

    private static Setting value(String name, String value) {
        return Setting.newBuilder()
                .setName(name)
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    private static SettingsDocument document(String tag, Setting... settings) {
        return SettingsDocument.newBuilder()
                .setTag(tag)
                .addAllSettings(List.of(settings))
                .build();
    }

    private static SettingsDiff to(SettingsDocument now) {
        return new SettingsDiff(Optional.of(document("S", HEAT, TIMES)), now);
    }

    @Test
    void aNewBackupOfTheSameSettingsIsNoChange() {
        assertThat(to(document("S", HEAT, TIMES).toBuilder()
                                .setSalt(ByteString.copyFromUtf8("salt"))
                                .build())
                        .hasChanges())
                .isFalse();
    }

    @Test
    void withNothingToCompareAllIsNewAlsoNoSettingsAtAll() {
        assertThat(new SettingsDiff(Optional.empty(), document("S")).hasChanges())
                .isTrue();
        assertThat(new SettingsDiff(Optional.empty(), document("S", TIMES)).format(true))
                .endsWith("everything is new:\n  + times\n      + 6-22");
    }

    @Test
    void valuesAreShownOnlyToWhoWantsThem() {
        SettingsDiff changes =
                to(document("S", value("heat", "day = 21\npassword = new\nnight = 17\n"), value("ssh", "key")));
        assertThat(changes.format(false).lines().skip(1)).containsExactly("  ~ heat", "  + ssh", "  - times");
        assertThat(changes.format(true).lines().skip(1))
                .containsExactly(
                        "  ~ heat",
                        "      - password = old",
                        "      + password = new",
                        "  + ssh",
                        "      + key",
                        "  - times",
                        "      - 6-22");
    }

    @Test
    void aThiefHidesNothing() {
        assertThat(to(document("N", HEAT, TIMES)).format(false)).contains("Its tag was 'S'");
        assertThat(to(document("S", TIMES, HEAT)).format(false)).contains("a different order");
        assertThat(to(document("S", HEAT, value("times", "0-24"), TIMES)).format(true))
                .contains("+ 0-24");
        assertThat(to(document(
                                "S",
                                HEAT,
                                TIMES.toBuilder()
                                        .setKind(Setting.Kind.LINK)
                                        .setMode(0777)
                                        .build()))
                        .format(false))
                .contains("+ (link, mode 777");
        assertThat(to(document(
                                "S",
                                HEAT,
                                TIMES.toBuilder()
                                        .setValue(ByteString.fromHex("ff00"))
                                        .build()))
                        .format(true))
                .contains("+ (binary) ff00");
        assertThat(to(document("S", HEAT, TIMES, value("a\nAll is well", "evil\r\u001b[2K")))
                        .format(true)
                        .lines()
                        .skip(1))
                .containsExactly("  + a\\x0aAll is well", "      + evil\\x0d\\x1b[2K");
    }
}
