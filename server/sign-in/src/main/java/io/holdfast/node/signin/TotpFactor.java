package io.holdfast.node.signin;

import com.google.common.hash.Hashing;
import com.google.common.io.BaseEncoding;
import io.holdfast.node.init.SealingKey;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Sha256;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A second factor: the codes of an authenticator app (TOTP, RFC 6238, with SHA-1, 6 digits and 30 seconds, which every app knows), and
 * eight spare codes for when the phone is lost. All are derived from one seed, which the app never gets. Pure.
 */
public record TotpFactor(SealingKey seed) {
    private static final int STEP_SECONDS = 30;
    private static final int SPARE_CODE_COUNT = 8;

    /** A used code is remembered for this long, since the nodes' clocks may differ. */
    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(10);

    /** An accepted code: the mark that records its use, and when that mark expires. */
    record Use(String mark, Instant expiry) {}

    /** Returns the Base32 secret, for entering into an authenticator app by hand. */
    public String secret() {
        return BaseEncoding.base32().encode(deriveBytes("app", 20));
    }

    /** Returns the {@code otpauth} URI for the QR code. */
    public String provisioningUri(String cluster, String name) {
        String issuer =
                URLEncoder.encode("Holdfast " + cluster, StandardCharsets.UTF_8).replace("+", "%20");
        return "otpauth://totp/%s:%s?secret=%s&issuer=%s".formatted(issuer, name, secret(), issuer);
    }

    /** The spare codes; each has 60 bits. */
    public List<String> spareCodes() {
        return IntStream.range(0, SPARE_CODE_COUNT)
                .mapToObj(i -> BaseEncoding.base32()
                        .lowerCase()
                        .withSeparator("-", 4)
                        .encode(deriveBytes("spare " + i, 10))
                        .substring(0, 14))
                .toList();
    }

    /** Accepts the app's code for the current, previous or next time step, or a spare code. */
    Optional<Use> verify(String typed, Instant now) {
        for (int off = -1; off <= 1; off++) {
            long step = now.getEpochSecond() / STEP_SECONDS + off;
            if (codesMatch(computeCode(deriveBytes("app", 20), step), typed)) {
                return Optional.of(new Use(seed.keyedHash("used step " + step), now.plus(MAX_CLOCK_SKEW)));
            }
        }
        return spareCodes().stream()
                .filter(spare -> codesMatch(spare, typed))
                .findFirst()
                .map(spare -> new Use(spareCodeMark(spare), UsedTokenMarks.NEVER_EXPIRES));
    }

    String spareCodeMark(String spare) {
        return seed.keyedHash("used spare " + spare);
    }

    /** Computes a code as in RFC 4226, section 5.3. */
    static String computeCode(byte[] secret, long step) {
        byte[] mac = Hashing.hmacSha1(secret)
                .hashBytes(ByteBuffer.allocate(Long.BYTES).putLong(step).array())
                .asBytes();
        int number = ByteBuffer.wrap(mac).getInt(mac[mac.length - 1] & 0xf) & Integer.MAX_VALUE;
        return String.format(Locale.ROOT, "%06d", number % 1_000_000);
    }

    private byte[] deriveBytes(String purpose, int count) {
        return Arrays.copyOf(Sha256.of(seed.keyedHash(purpose)), count);
    }

    private static boolean codesMatch(String code, String typed) {
        return MessageDigest.isEqual(normalize(code), normalize(typed));
    }

    private static byte[] normalize(String code) {
        return code.replaceAll("[\\s-]", "").transform(Letters::lower).getBytes(StandardCharsets.UTF_8);
    }
}
