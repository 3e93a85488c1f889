package io.holdfast.node.cli.methods;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.packages.VendorKeys;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.transport.pki.Pem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VendorCommandsTest {
    @Test
    void whoTrustsThePrivateKeyIsToldThePublicOne(@TempDir Path dir) throws Exception {
        KeyPair pair = VendorKeys.generate();
        Path key = dir.resolve("acme.key");
        Path pem = dir.resolve("acme.pem");
        Pem.writeKey(key, pair.getPrivate());

        assertThatThrownBy(() -> VendorCommands.publicKeys(key, Files.readString(key)))
                .isInstanceOfSatisfying(
                        CliException.class, e -> assertThat(e.nextStep()).endsWith("holdfast method trust " + pem));
        assertThat(VendorCommands.publicKeys(pem, VendorKeys.pem(pair.getPublic())))
                .containsExactly(pair.getPublic());
    }
}
