package io.holdfast.standard;

import java.math.BigDecimal;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses a human-readable byte count: {@code 500MB}, {@code 1.5 tb}, {@code 64KiB}. */
public final class ByteSize {
    private static final Pattern SIZE =
            Pattern.compile("(?i)(" + ParserSupport.NUMBER + ") ?(?:([kmgtp])(i?))?(?:b|bytes?)?");
    private static final Pattern BIT_RATE_PATTERN = Pattern.compile("(.*?)(?:(?i:bits?(?:/s|/sec)?)|bps)");
    private static final BigDecimal MAX_BYTES = BigDecimal.TEN.pow(15);
    private static final String UNITS = "KMGT";

    private ByteSize() {}

    /**
     * Parses a size from 1 byte to 1,000 TB.
     *
     * @throws FormatException for anything else
     */
    public static long parse(String text) {
        return parseBytes(text, ParserSupport.trim(text), 1);
    }

    /** Reads bytes per second: {@code 20MB}, {@code 20 MB/s}, {@code 100Mbit}, {@code 1 Gbps}. */
    public static long parseRate(String text) {
        String rate = ParserSupport.trim(text);
        Matcher bits = BIT_RATE_PATTERN.matcher(rate);
        if (bits.matches()) {
            return parseBytes(text, bits.group(1), Byte.SIZE);
        }
        String size = rate.replaceFirst("(?i) ?/ ?s(ec)?$|(?<=b)ps$", "");
        if (size.matches(".*[KMGT]i?b")) {
            throw new FormatException("rate", text, "B for bytes or bit for bits, as in 20MB/s or 100Mbit/s");
        }
        return parseBytes(text, size, 1);
    }

    private static long parseBytes(String text, String size, int unitsPerByte) {
        Matcher form = SIZE.matcher(size);
        if (form.matches()) {
            BigDecimal value = new BigDecimal(form.group(1));
            if (form.group(2) != null) {
                int power = 1 + "kmgtp".indexOf(Letters.lower(form.group(2)));
                value = value.multiply(BigDecimal.valueOf(form.group(3).isEmpty() ? 1000 : 1024)
                        .pow(power));
            }
            boolean fractionOfByte = form.group(2) == null && value.scale() > 0;
            if (!fractionOfByte && value.compareTo(MAX_BYTES) <= 0 && value.longValue() >= unitsPerByte) {
                return value.longValue() / unitsPerByte;
            }
        }
        throw new FormatException(
                "size", text, "a number of bytes such as 500MB, 2GB or 1.5TB, without thousands separators");
    }

    /** The shortest text that {@link #parse} reads as this number. */
    public static String of(long bytes) {
        String shortest = Long.toString(bytes);
        int largestUnit = 0;
        for (long base : new long[] {1000, 1024}) {
            long rest = bytes;
            int unit = 0;
            while (rest % base == 0 && unit < UNITS.length()) {
                rest /= base;
                unit++;
            }
            if (unit > largestUnit) {
                largestUnit = unit;
                shortest = rest
                        + (unit == 1 && base == 1000 ? "k" : UNITS.substring(unit - 1, unit))
                        + (base == 1000 ? "B" : "iB");
            }
        }
        return shortest;
    }
}
