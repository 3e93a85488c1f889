package io.holdfast.transport.pki;

import io.holdfast.chunk.LegacyFormatMessage;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Recognises the nodes, agents and operators of a cluster of format 1. Their configuration files look like
 * today's, but their root certificate allows one level of issuers below it, where every later one allows two.
 */
public final class LegacyIdentityDetector {
    private static final int LEGACY_ROOT_PATH_LENGTH = 1;

    private LegacyIdentityDetector() {}

    /**
     * Refuses an identity of format 1. A folder that cannot be read passes: loading it reports that.
     *
     * @param identityDir the folder with {@code ca.pem}
     * @param subject names the file that refers to it, at the start of a sentence
     */
    public static void requireNotLegacy(Path identityDir, String subject) throws IOException {
        if (isLegacy(identityDir)) {
            throw new IOException(LegacyFormatMessage.refusal(subject));
        }
    }

    private static boolean isLegacy(Path identityDir) {
        try {
            return Pem.readCertificates(identityDir.resolve("ca.pem")).stream()
                    .limit(1)
                    .filter(root -> root.getSubjectX500Principal().getName().contains("O=holdfast "))
                    .anyMatch(root -> root.getBasicConstraints() == LEGACY_ROOT_PATH_LENGTH);
        } catch (IOException unreadable) {
            return false;
        }
    }
}
