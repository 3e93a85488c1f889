package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.standard.RestoreSpec.Flag;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RestoreSpecTest {
    private static final Endpoint AGENT = Endpoint.of("10.0.0.1", 9000);
    private static final Instant NOON = Instant.parse("2026-12-19T12:00:00Z");

    private static RestoreSpec read(String output) {
        return RestoreSpec.of(Identifier.parse(AGENT + "?WRITE" + output));
    }

    @Test
    void storedOutputsKeepTheirMeaning() {
        assertThat(read(":overwrite:changed,from:srv,without:/srv/b,in-place,delete,guarded?/srv"))
                .isEqualTo(RestoreSpec.to("/srv")
                        .withOverwrite(Overwrite.CHANGED)
                        .withPaths("srv", List.of())
                        .withMissing(List.of("/srv/b"))
                        .with(Flag.IN_PLACE)
                        .with(Flag.DELETE)
                        .with(Flag.GUARDED));
        assertThat(read(":mariadb,shared,trusted,until:" + NOON + ",overwrite,dry-run?shop"))
                .isEqualTo(RestoreSpec.to("mariadb://shop?shared")
                        .withOverwrite(Overwrite.ALWAYS)
                        .withUntil(Optional.of(NOON))
                        .with(Flag.TRUSTED)
                        .with(Flag.DRY_RUN));
    }

    @Test
    void everyFlagIsReadBackAloneAndWithEverythingElse() {
        for (String target : List.of("/srv", "pgbase:///srv/pg", "files:///x?device:fc0", "settings://TAG")) {
            RestoreSpec full = RestoreSpec.to(target)
                    .withOverwrite(Overwrite.OLDER)
                    .withPaths("a,b", List.of("a,b/c?", "a,b/d"))
                    .withUntil(Optional.of(NOON))
                    .withGrant(Optional.of("abc"));
            for (Flag flag : Flag.values()) {
                RestoreSpec alone = RestoreSpec.to(target).with(flag);
                full = full.with(flag);
                assertThat(RestoreSpec.of(alone.toIdentifier(AGENT))).isEqualTo(alone);
                assertThat(RestoreSpec.of(full.toIdentifier(AGENT))).isEqualTo(full);
            }
        }
    }

    @Test
    void methodNamedLikeAFlagStaysAMethod() {
        assertThat(read(":test?x")).isEqualTo(RestoreSpec.to("test://x"));
    }

    @Test
    void untilThatIsNoTimeIsLeftToTheMethod() {
        RestoreSpec spec = RestoreSpec.to("rman://db?until:scn-7");

        assertThat(spec.until()).isEmpty();
        assertThat(spec.toIdentifier(AGENT).param("until")).contains("scn-7");
    }

    @Test
    void methodsSeeNeitherGrantNorNoUndo() {
        RestoreSpec spec = RestoreSpec.to("/srv").withOverwrite(Overwrite.ALWAYS);
        Identifier output =
                spec.with(Flag.NO_UNDO).withGrant(Optional.of("abc")).toIdentifier(AGENT);

        assertThat(RestoreSpec.forMethod(output)).isEqualTo(spec.toIdentifier(AGENT));
    }
}
