package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NetworkMountsTest {
    private static final MountTable TABLE =
            MountTable.parse(
                    """
                    1 0 8:1 / / rw - ext4 /dev/sda1 rw
                    2 1 0:40 / /srv/shared rw - autofs systemd-1 rw
                    3 2 0:41 / /srv/shared rw - nfs4 nas:/export rw
                    4 3 8:2 / /srv/shared/cache rw - xfs /dev/sda2 rw
                    5 1 0:42 / /home/drive rw - fuse.sshfs ada@host:/ rw
                    6 1 0:43 / /pool rw - fuse.mergerfs 1:2 rw
                    """);

    @ParameterizedTest
    @CsvSource({
        // target, confirmed, refused
        "/srv/shared/www, , nas:/export",
        "/srv, , nas:/export",
        "/srv, nas:/other, nas:/export",
        "/srv, nas:/export, ",
        "/srv/shared/cache/a, , ",
        "/srv/www, , ",
        "/home, nas:/export, ada@host:/",
        "/pool, , "
    })
    void aTargetOnOrAboveANetworkMountNeedsItsConfirmation(
            String target, String confirmed, String refused) {
        assertThat(
                        NetworkMounts.firstUnconfirmed(
                                        TABLE,
                                        Path.of(target),
                                        confirmed == null ? List.of() : List.of(confirmed))
                                .map(MountTable.Mount::source)
                                .orElse(null))
                .isEqualTo(refused);
    }
}
