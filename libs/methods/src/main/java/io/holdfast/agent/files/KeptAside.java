package io.holdfast.agent.files;

import com.google.common.primitives.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The name that a restore gives to excluded data in the place of a restored file or folder. The patterns that excluded it may not
 * match its new path, so the name itself is excluded: no backup has it, and no restore removes it.
 */
final class KeptAside {
    private static final String SUFFIX = ".holdfast-kept-";
    private static final int END_BYTES = SUFFIX.length() + 12;
    private static final Pattern END = Pattern.compile(Pattern.quote(SUFFIX) + "[0-9a-f]{12}");

    private KeptAside() {}

    static byte[] pathFor(byte[] path, UUID job) {
        return Bytes.concat(
                path, RestoreFolderManager.utf8(SUFFIX + job.toString().substring(24)));
    }

    static boolean matches(byte[] path) {
        int from = path.length - END_BYTES;
        return from > 0
                && path[from] == '.'
                && END.matcher(new String(path, from, END_BYTES, StandardCharsets.ISO_8859_1))
                        .matches();
    }
}
