package io.holdfast.agent.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code ops/guest/try-system apparmor} loads the rule into a guest's profile. */
class AppArmorRuleTest {
    private static final String RULE = "/var/lib/libvirt/holdfast-*.sock rw,";
    private static final String LOCAL = "local/abstractions/libvirt-qemu";

    @TempDir
    Path dir;

    private final List<String> log = new ArrayList<>();

    private Path write(String name, String text) throws IOException {
        Files.createDirectories(dir.resolve(name).getParent());
        return Files.writeString(dir.resolve(name), text);
    }

    private void install() {
        new AppArmorRule(dir).install(new JobMonitor((_, _, text) -> log.add(text)));
    }

    @Test
    void theRuleIsAddedOnceAfterTheSitesOwn() throws IOException {
        write("abstractions/libvirt-qemu", "#include <" + LOCAL + ">");
        Path local = write(LOCAL, "/srv/iso/* r, # ours");

        install();
        install();

        assertThat(Files.readAllLines(local))
                .hasSize(3)
                .startsWith("/srv/iso/* r, # ours")
                .endsWith(RULE);
        assertThat(log).hasSize(1);
    }

    @Test
    void aNewerLibvirtGetsAFileOfItsOwn() throws IOException {
        write("abstractions/libvirt-qemu", "include if exists <abstractions/libvirt-qemu.d>");

        install();

        assertThat(Files.readAllLines(dir.resolve("abstractions/libvirt-qemu.d/holdfast")))
                .endsWith(RULE);
        assertThat(dir.resolve(LOCAL)).doesNotExist();
    }

    @Test
    void aRuleThatWasCommentedOutStaysSo() throws IOException {
        write("abstractions/libvirt-qemu", "#include <" + LOCAL + ">");
        Path local = write(LOCAL, "# " + RULE);

        install();

        assertThat(local).hasContent("# " + RULE);
    }

    @Test
    void aFailureNamesTheRuleAndFailsNoRestore() {
        install();

        assertThat(log).singleElement().asString().contains("cannot add", RULE);
    }
}
