package io.holdfast.azure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AzureKeyTest {
    private static final String KEY = "a/+9".repeat(21) + "bQ==";
    private static final String SAS = "sp=racwdl&se=2027-01-01T00:00:00Z&sv=2022-11-02&sr=c&sig=ab%2Bc%3D";

    @TempDir
    Path temp;

    private AzureKey read(String text) throws IOException {
        return AzureKey.read(Files.writeString(temp.resolve("key"), text));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "%s",
                "\uFEFF%s\r\n",
                "export AZURE_STORAGE_KEY='%s'",
                "DefaultEndpointsProtocol=https;AccountName=acme;AccountKey=%s;EndpointSuffix=core.windows.net"
            })
    void anAccountKeyIsFound(String form) throws IOException {
        assertThat(read(form.formatted(KEY))).isEqualTo(new AzureKey(false, KEY));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "%s\r\n",
                "\"?%s\"",
                "https://acme.blob.core.windows.net/backups?%s",
                "AZURE_STORAGE_SAS_TOKEN=%s",
                "BlobEndpoint=https://acme.blob.core.windows.net/;SharedAccessSignature=%s"
            })
    void aSignatureIsFound(String form) throws IOException {
        assertThat(read(form.formatted(SAS))).isEqualTo(new AzureKey(true, SAS));
    }

    @Test
    void whatPowerShellSavesIsRead() throws IOException {
        Path file = Files.write(temp.resolve("key"), ("\uFEFF" + KEY + "\r\n").getBytes(StandardCharsets.UTF_16LE));
        assertThat(AzureKey.read(file).secret()).isEqualTo(KEY);
    }

    @Test
    void noKeyAndSeveralAreRefusedWithoutQuoting() throws IOException {
        String other = KEY.replace('a', 'z');
        assertThatThrownBy(() -> read("secret"))
                .hasMessageContaining("has no account key")
                .hasMessageNotContaining("secret");
        assertThatThrownBy(() -> read(KEY + "\n" + other)).hasMessageContaining("several keys");
        assertThat(read("# " + other + "\n" + KEY).secret()).isEqualTo(KEY);
    }
}
