package io.holdfast.azure;

import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** An account key or a shared access signature (SAS). */
record AzureKey(boolean isSignature, String secret) {
    private static final int MAX_BYTES = 16 << 10;
    private static final Pattern SIGNATURE_PATTERN =
            Pattern.compile("(?:\\w+=[^\\s&;?\"'”’]*+&)*+\\w+=[^\\s&;?\"'”’]*+");
    private static final Pattern ACCOUNT_KEY_PATTERN = Pattern.compile("[A-Za-z0-9+/]{86}==");

    /** Finds the one key in a file: bare, or in a connection string, a URL or a shell's assignment. No error quotes the file. */
    static AzureKey read(Path file) throws IOException {
        String text;
        try (InputStream in = Files.newInputStream(file)) {
            text = InputFiles.decode(in.readNBytes(MAX_BYTES), file.toString()).replaceAll("(?m)^\\h*#.*", "");
        } catch (IOException e) {
            throw new IOException("the key cannot be read: " + ErrorText.of(e));
        }
        List<AzureKey> keys = SIGNATURE_PATTERN
                .matcher(text)
                .results()
                .map(found -> found.group().replaceFirst("^(\\w+=)+(?=\\w+=)", ""))
                .filter(query -> ("&" + query).contains("&sig="))
                .map(query -> new AzureKey(true, query))
                .distinct()
                .toList();
        if (keys.isEmpty()) {
            keys = ACCOUNT_KEY_PATTERN
                    .matcher(text)
                    .results()
                    .map(key -> new AzureKey(false, key.group()))
                    .distinct()
                    .toList();
        }
        if (keys.size() != 1) {
            throw new IOException(
                    keys.isEmpty()
                            ? file + " has no account key, connection string or shared access signature"
                            : file + " has several keys; keep one in it");
        }
        return keys.getFirst();
    }

    @Override
    public String toString() {
        return isSignature ? "a shared access signature" : "an account key";
    }
}
