package io.holdfast.objectstore;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import io.holdfast.common.InputFiles;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.Letters;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;

/**
 * The access key in a file, as {@code ~/.aws/credentials}, a shell script or a console's download has it.
 * The file is read for every request, so a new key
 * counts at once. The SDK's own reader is not used: it keeps a key that was refused, and it runs programs that the
 * file names.
 */
record AccessKeyFile(Path file) implements AwsCredentialsProvider {
    private static final int MAX_BYTES = 16 << 10;
    private static final Pattern ASSIGNMENT_PATTERN = Pattern.compile(
            "(?im)^\\h*+(?:export\\h+)?([a-z][a-z_ ]*+)\\h*[=:]\\h*+(?:(\"[^\"\\s]*\"|'[^'\\s]*');?|([!-~]+))(?:\\h+[#;].*|\\h*)$");

    /** @param name normalized to lower-case letters only */
    private record Field(String name, String value) {
        Field {
            name = Letters.lower(name).replaceAll("[^a-z]", "");
        }
    }

    /** The file has no usable key. The message never quotes its content. */
    static final class Unreadable extends RuntimeException {
        private Unreadable(Path file, String why) {
            super("the access key cannot be read from " + file + ": " + why);
        }
    }

    @Override
    public AwsCredentials resolveCredentials() {
        List<Field> fields;
        try (InputStream in = Files.newInputStream(file)) {
            fields = parseFields(
                    InputFiles.decode(in.readNBytes(MAX_BYTES), "it").strip());
        } catch (IOException e) {
            throw new Unreadable(file, S3ErrorMessages.explainFileError(e));
        }
        // Field names of other tools are accepted only if the file has no AWS names.
        boolean aws = findValue(fields, "awsaccesskeyid") != null;
        String id = findValue(fields, aws ? "awsaccesskeyid" : "accesskeyid|accesskey|keyid");
        String secret = findValue(fields, aws ? "awssecretaccesskey" : "secretaccesskey|secretkey");
        String token = findValue(fields, aws ? "awssessiontoken" : "sessiontoken");
        if (id == null || secret == null) {
            throw new Unreadable(
                    file, "it needs the lines 'aws_access_key_id = ID' and 'aws_secret_access_key =" + " SECRET'");
        }
        return token == null ? AwsBasicCredentials.create(id, secret) : AwsSessionCredentials.create(id, secret, token);
    }

    private @Nullable String findValue(List<Field> fields, String namePattern) {
        List<String> values = fields.stream()
                .filter(field -> field.name().matches(namePattern))
                .map(Field::value)
                .filter(value -> value.matches("[!-~]+"))
                .toList();
        if (values.size() > 1) {
            throw new Unreadable(file, "it has several keys; keep one in it");
        }
        return values.isEmpty() ? null : values.getFirst();
    }

    private static List<Field> parseFields(String text) throws IOException {
        if (text.startsWith("{")) {
            try {
                return jsonFields("", Json.parse(text)).toList();
            } catch (FormatException _) {
                return List.of(); // its message quotes the key
            }
        }
        List<Field> lines = ASSIGNMENT_PATTERN
                .matcher(text)
                .results()
                .map(AccessKeyFile::field)
                .toList();
        return lines.isEmpty() ? parseCsv(text) : lines;
    }

    private static Stream<Field> jsonFields(String name, Json value) {
        return switch (value) {
            case Json.Str(String text) -> Stream.of(new Field(name, text));
            case Json.Obj(var fields) ->
                fields.entrySet().stream().flatMap(one -> jsonFields(one.getKey(), one.getValue()));
            case Json.Arr(var items) -> items.stream().flatMap(item -> jsonFields(name, item));
            default -> Stream.empty();
        };
    }

    private static Field field(MatchResult line) {
        String quoted = line.group(2);
        return new Field(line.group(1), quoted == null ? line.group(3) : quoted.substring(1, quoted.length() - 1));
    }

    private static List<Field> parseCsv(String text) throws IOException {
        char separator = (char)
                text.chars().filter(c -> ",;\t".indexOf(c) >= 0).findFirst().orElse(',');
        try (var csv = CsvReader.builder().fieldSeparator(separator).ofNamedCsvRecord(text)) {
            return csv.stream()
                    .flatMap(row -> row.getFieldsAsMap().entrySet().stream())
                    .map(column -> new Field(column.getKey(), column.getValue().strip()))
                    .toList();
        } catch (CsvParseException e) {
            return List.of(); // its message may quote the key
        }
    }
}
