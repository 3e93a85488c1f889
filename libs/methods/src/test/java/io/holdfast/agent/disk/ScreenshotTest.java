package io.holdfast.agent.disk;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScreenshotTest {
    @TempDir
    private Path folder;

    private static BufferedImage convert(Path file) throws IOException {
        byte[] png = Screenshot.toSmallPng(file);
        assertThat(png.length).isLessThanOrEqualTo(Screenshot.MAX_PNG_BYTES);
        return ImageIO.read(new ByteArrayInputStream(png));
    }

    @Test
    void aPpmBecomesAPng() throws IOException {
        Path ppm = Files.write(folder.resolve("screen"), "P6\n2 1\n255\n\n12abc".getBytes(US_ASCII));

        assertThat(convert(ppm).getRGB(0, 0, 2, 1, null, 0, 2)).containsExactly(0xff0a3132, 0xff616263);
    }

    @Test
    void aLargePngIsScaledDown() throws IOException {
        BufferedImage screen = new BufferedImage(400, 200, BufferedImage.TYPE_INT_RGB);
        Random random = new Random(1);
        for (int i = 0; i < 400 * 200; i++) {
            screen.setRGB(i % 400, i / 400, i % 400 < 200 ? random.nextInt() : 0x3366cc);
        }
        Path file = folder.resolve("screen");
        ImageIO.write(screen, "png", file.toFile());

        BufferedImage small = convert(file);

        assertThat(small.getWidth()).isEqualTo(200);
        assertThat(small.getRGB(150, 50)).isEqualTo(0xff3366cc);
    }
}
