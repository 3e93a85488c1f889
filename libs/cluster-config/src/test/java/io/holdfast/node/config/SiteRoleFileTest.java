package io.holdfast.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.modeswitch.SiteRole;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SiteRoleFileTest {
    @TempDir
    Path temp;

    @Test
    void isReadBackAndReplaced() throws Exception {
        Path file = temp.resolve("deep/role.json");
        assertThat(SiteRoleFile.read(file)).isEmpty();
        SiteRoleFile one = new SiteRoleFile(SiteRole.ACTIVE, Epoch.parse("1.local"), new UUID(1, 2));
        one.write(file);
        assertThat(SiteRoleFile.read(file)).contains(one);
        SiteRoleFile two = new SiteRoleFile(SiteRole.FENCED, Epoch.parse("2.dr"), new UUID(1, 3));
        two.write(file);
        assertThat(SiteRoleFile.read(file)).contains(two);
        assertThat(Files.readString(file)).startsWith("{\"role\":\"FENCED\",\"epoch\":\"2.dr\",");
    }

    @Test
    void damageIsRefusedAtEveryLength() throws Exception {
        Path file = temp.resolve("role.json");
        new SiteRoleFile(SiteRole.ACTIVE, Epoch.parse("1.local"), new UUID(1, 2)).write(file);
        String whole = Files.readString(file);
        for (int length = 0; length < whole.length(); length++) {
            Files.writeString(file, whole.substring(0, length));
            assertThatThrownBy(() -> SiteRoleFile.read(file)).isInstanceOf(FormatException.class);
        }
        Files.writeString(file, whole.replace("1.local", "9.local"));
        assertThatThrownBy(() -> SiteRoleFile.read(file)).isInstanceOf(FormatException.class);
    }
}
