package io.holdfast.node.recordfile;

import io.holdfast.node.config.ConfigException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The text of a file that a person has saved. No character is guessed: a wrong one in a path would back up nothing. Pure. */
public final class TextFile {
    private TextFile() {}

    /**
     * Reads UTF-8, or UTF-16 that begins with a byte order mark.
     *
     * @param name of the file, for errors
     * @throws ConfigException with the first line that is neither
     */
    public static String decode(String name, byte[] bytes) throws ConfigException {
        char mark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
        Charset charset =
                mark == 0xFEFF || mark == 0xFFFE ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
        CharBuffer text = CharBuffer.allocate(bytes.length);
        boolean wrong = charset.newDecoder().decode(ByteBuffer.wrap(bytes), text, true).isError();
        text.flip();
        if (wrong) {
            int line = 1 + (int) text.chars().filter(c -> c == '\n').count();
            String why =
                    "this line is not "
                            + charset
                            + ". Save the file as UTF-8; in Excel, as 'CSV UTF-8'";
            throw new ConfigException(name, List.of(new ConfigException.Problem(line, why)));
        }
        return text.toString();
    }
}
