package io.holdfast.agent.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/** A picture of a guest's screen, with three bytes for each pixel. The agent's Java runtime has no image library. */
final class Screenshot {
    static final int MAX_PNG_BYTES = 48 << 10;

    /** Bounds memory, since the guest chooses its resolution. */
    private static final int MAX_PIXELS = 2560 * 1600;

    private static final String PNG_SIGNATURE = "\211PNG\r\n\032\n";
    private static final byte[] PNG_RGB_FORMAT = {8, 2, 0, 0, 0};
    private static final Pattern PPM_HEADER = Pattern.compile("P6\\s(\\d{1,5}) (\\d{1,5})\\s255\\s");

    private final int width;
    private final int height;
    private final byte[] pixels;

    private Screenshot(int width, int height) throws IOException {
        if (width < 1 || height < 1 || (long) width * height > MAX_PIXELS) {
            throw new IOException("It has %d by %d pixels".formatted(width, height));
        }
        this.width = width;
        this.height = height;
        this.pixels = new byte[3 * width * height];
    }

    /** Converts what {@code virsh screenshot} has written, a PNG or in older releases a PPM, and scales it down until it fits. */
    static byte[] toSmallPng(Path file) throws IOException {
        if (Files.size(file) > 4L * MAX_PIXELS) {
            throw new IOException("It has " + Files.size(file) + " bytes");
        }
        byte[] bytes = Files.readAllBytes(file);
        String start = new String(bytes, 0, Math.min(bytes.length, 32), ISO_8859_1);
        boolean isPng = start.startsWith(PNG_SIGNATURE);
        if (isPng && bytes.length <= MAX_PNG_BYTES) {
            return bytes;
        }
        Screenshot picture = isPng ? readPng(bytes) : readPpm(bytes, PPM_HEADER.matcher(start));
        byte[] png = picture.png();
        for (int factor = 2; png.length > MAX_PNG_BYTES; factor++) {
            png = picture.scaledDown(factor).png();
        }
        return png;
    }

    private static Screenshot readPpm(byte[] bytes, Matcher header) throws IOException {
        if (!header.lookingAt()) {
            throw new IOException("It is neither a PNG nor a PPM");
        }
        Screenshot picture = new Screenshot(Integer.parseInt(header.group(1)), Integer.parseInt(header.group(2)));
        streamFrom(bytes, header.end()).readFully(picture.pixels);
        return picture;
    }

    private static DataInputStream streamFrom(byte[] bytes, int offset) {
        return new DataInputStream(new ByteArrayInputStream(bytes, offset, bytes.length - offset));
    }

    private static Screenshot readPng(byte[] bytes) throws IOException {
        DataInputStream in = streamFrom(bytes, PNG_SIGNATURE.length() + 8);
        Screenshot picture = new Screenshot(in.readInt(), in.readInt());
        byte[] format = in.readNBytes(PNG_RGB_FORMAT.length);
        int pixelBytes = format[1] == 6 ? 4 : 3; // QEMU 7.1 adds an alpha channel
        format[1] &= ~4;
        if (!Arrays.equals(format, PNG_RGB_FORMAT)) {
            throw new IOException("It is a kind of PNG that QEMU does not write");
        }
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        for (String type = ""; !type.equals("IEND"); ) {
            in.skipNBytes(4); // the checksum of the chunk before
            int length = Math.max(0, in.readInt());
            type = new String(in.readNBytes(4), ISO_8859_1);
            byte[] data = in.readNBytes(length);
            if (type.equals("IDAT")) {
                compressed.write(data);
            }
        }
        try (DataInputStream rows =
                new DataInputStream(new InflaterInputStream(new ByteArrayInputStream(compressed.toByteArray())))) {
            picture.readRows(rows, pixelBytes);
        }
        return picture;
    }

    private void readRows(DataInputStream rows, int pixelBytes) throws IOException {
        byte[] above = new byte[pixelBytes * (width + 1)]; // begins with a pixel of zeros
        for (int y = 0; y < height; y++) {
            int filter = rows.readByte();
            byte[] row = new byte[above.length];
            rows.readFully(row, pixelBytes, pixelBytes * width);
            for (int i = pixelBytes; i < row.length; i++) {
                row[i] += (byte)
                        predict(filter, row[i - pixelBytes] & 0xff, above[i] & 0xff, above[i - pixelBytes] & 0xff);
            }
            for (int x = 0; x < width; x++) {
                System.arraycopy(row, pixelBytes * (x + 1), pixels, 3 * (y * width + x), 3);
            }
            above = row;
        }
    }

    private static int predict(int filter, int left, int up, int upLeft) {
        return switch (filter) {
            case 1 -> left;
            case 2 -> up;
            case 3 -> (left + up) / 2;
            case 4 -> {
                int toLeft = Math.abs(up - upLeft);
                int toUp = Math.abs(left - upLeft);
                int toUpLeft = Math.abs(left + up - 2 * upLeft);
                yield toLeft <= toUp && toLeft <= toUpLeft ? left : toUp <= toUpLeft ? up : upLeft;
            }
            default -> 0;
        };
    }

    /** Also drops the low bits of each colour, which compress worst. */
    private Screenshot scaledDown(int factor) throws IOException {
        Screenshot small = new Screenshot(Math.ceilDiv(width, factor), Math.ceilDiv(height, factor));
        for (int i = 0; i < small.pixels.length; i++) {
            int left = i / 3 % small.width * factor;
            int top = i / 3 / small.width * factor;
            int sum = 0;
            for (int y = top; y < top + factor; y++) {
                for (int x = left; x < left + factor; x++) {
                    sum += pixels[3 * (Math.min(y, height - 1) * width + Math.min(x, width - 1)) + i % 3] & 0xff;
                }
            }
            small.pixels[i] = (byte) ((sum / (factor * factor) >> 4) * 0x11);
        }
        return small;
    }

    private byte[] png() throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream rows = new DeflaterOutputStream(compressed)) {
            for (int y = 0; y < height; y++) {
                rows.write(0); // no filter
                rows.write(pixels, 3 * width * y, 3 * width);
            }
        }
        ByteArrayOutputStream png = new ByteArrayOutputStream();
        png.write(PNG_SIGNATURE.getBytes(ISO_8859_1));
        png.write(chunk(
                "IHDR",
                ByteBuffer.allocate(13)
                        .putInt(width)
                        .putInt(height)
                        .put(PNG_RGB_FORMAT)
                        .array()));
        png.write(chunk("IDAT", compressed.toByteArray()));
        png.write(chunk("IEND", new byte[0]));
        return png.toByteArray();
    }

    private static byte[] chunk(String type, byte[] data) {
        ByteBuffer chunk = ByteBuffer.allocate(12 + data.length)
                .putInt(data.length)
                .put(type.getBytes(ISO_8859_1))
                .put(data);
        CRC32 checksum = new CRC32();
        checksum.update(chunk.array(), 4, 4 + data.length);
        return chunk.putInt((int) checksum.getValue()).array();
    }
}
