package io.holdfast.objectstore;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;

class AccessKeyFileTest {
    private static final String SECRET = "made/up+se#cret:=";

    @TempDir
    Path dir;

    private AwsCredentials read(String text, Charset charset) throws IOException {
        return new AccessKeyFile(Files.writeString(dir.resolve("key"), text, charset)).resolveCredentials();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[default]\r\naws_access_key_id=%s\r\naws_secret_access_key = %s\r\naccess_key = other",
                "# aws_access_key_id = old\raws_access_key_id = %s  # büro\raws_secret_access_key = %s ; new",
                "export AWS_ACCESS_KEY_ID=\"%s\";\nexport AWS_SECRET_ACCESS_KEY='%s'\nexport AWS_SESSION_TOKEN=\"\"",
                "[remote]\ntype = s3\naccess_key_id = %s\nsecret_access_key = %s",
                "Key name: backups\nKey ID:   %s\nSecret key:   %s",
                "{\"url\":\"http://s3\",\"accessKey\":\"%s\",\"secretKey\":\"%s\",\"api\":\"s3v4\"}",
                "{\n \"AccessKey\": {\n  \"AccessKeyId\": \"%s\",\n  \"SecretAccessKey\": \"%s\"\n }\n}",
                "User name;Access key ID;Secret access key\nme;%s;%s",
                "Access key ID\tSecret access key\n%s\t%s",
                "Access key ID,Secret access key\r\n%s,%s\r\n"
            })
    void aKeyIsReadAsConsolesAndEditorsWriteIt(String form) throws IOException {
        String text = form.formatted("id", SECRET);

        assertThat(read(text, UTF_8))
                .isEqualTo(AwsBasicCredentials.create("id", SECRET))
                .isEqualTo(read("\ufeff" + text, UTF_8))
                .isEqualTo(read("\ufeff" + text, UTF_16LE));
    }

    @Test
    void anUnquotedValueKeepsAllItsSigns() throws IOException {
        assertThat(read("aws_access_key_id=#a\naws_secret_access_key=\"b'c;\naws_session_token=t,", UTF_8))
                .isEqualTo(AwsSessionCredentials.create("#a", "\"b'c;", "t,"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "aws_access_key_id = a\naws_secret_access_key = “%s”",
                "{\"accessKey\": \"a\", \"secretKey\": %s}"
            })
    void anotherSyntaxIsRefusedWithoutBeingQuoted(String form) {
        assertThatThrownBy(() -> read(form.formatted(SECRET), UTF_8))
                .hasMessageContaining("it needs the lines")
                .hasMessageNotContaining(SECRET);
    }

    @Test
    void severalKeysAreRefusedWithoutBeingQuoted() {
        assertThatThrownBy(() -> read(S3Server.keyText("a", SECRET) + S3Server.keyText("b", SECRET), UTF_8))
                .hasMessageContaining("several keys")
                .hasMessageNotContaining(SECRET);
    }
}
