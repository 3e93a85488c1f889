package io.holdfast.objectstore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.standard.Letters;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;

/**
 * The access key in a file, as {@code ~/.aws/credentials} has it. The file is read for every request, so a new key
 * counts at once. The SDK's own reader is not used: it keeps a key that was refused, and it runs programs that the
 * file names.
 */
record KeyFile(Path file) implements AwsCredentialsProvider {
    private static final int MAX_BYTES = 16 << 10;
    private static final Pattern LINE =
            Pattern.compile("(?im)^[ \\t]*(aws_[a-z_]+)[ \\t]*=[ \\t]*([!-~]+)[ \\t]*$");

    /** The file gives no key. The message quotes nothing of it. */
    static final class Unreadable extends RuntimeException {
        private Unreadable(Path file, String why) {
            super("the access key cannot be read from " + file + ": " + why);
        }
    }

    @Override
    public AwsCredentials resolveCredentials() {
        Map<String, String> values = new HashMap<>();
        try (InputStream in = Files.newInputStream(file)) {
            Matcher line = LINE.matcher(new String(in.readNBytes(MAX_BYTES), ISO_8859_1));
            while (line.find()) {
                if (values.put(Letters.lower(line.group(1)), line.group(2)) != null) {
                    throw new Unreadable(file, "it has several keys; keep one in it");
                }
            }
        } catch (IOException e) {
            throw new Unreadable(file, Words.of(e));
        }
        String id = values.get("aws_access_key_id");
        String secret = values.get("aws_secret_access_key");
        String token = values.get("aws_session_token");
        if (id == null || secret == null) {
            throw new Unreadable(
                    file,
                    "it needs the lines 'aws_access_key_id = ID' and 'aws_secret_access_key ="
                            + " SECRET'");
        }
        return token == null
                ? AwsBasicCredentials.create(id, secret)
                : AwsSessionCredentials.create(id, secret, token);
    }
}
