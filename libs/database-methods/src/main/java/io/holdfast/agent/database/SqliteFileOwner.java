package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Notes a database file's owner and group as {@code NUMBER,NAME}, and restores them: by name if this machine knows it, as for files. */
final class SqliteFileOwner {
    private static final String OWNER_KEY = "owner";
    private static final String GROUP_KEY = "group";
    private static final String NAME_REGEX = "\\w[\\w.@$-]{0,99}";

    /** Does not match root, which needs no ownership to use a file. */
    private static final Pattern NOTE_PATTERN = Pattern.compile("([1-9]\\d{0,9}),(" + NAME_REGEX + ")");

    private SqliteFileOwner() {}

    static void recordOwner(Path file, DumpWriter dump) throws IOException {
        PosixFileAttributes names = Files.readAttributes(file, PosixFileAttributes.class);
        dump.addNote(OWNER_KEY, account(file, "unix:uid", names.owner().getName()));
        dump.addNote(GROUP_KEY, account(file, "unix:gid", names.group().getName()));
    }

    private static String account(Path file, String attribute, String name) throws IOException {
        String number = Integer.toUnsignedString((int) Files.getAttribute(file, attribute));
        return number + "," + (name.matches(NAME_REGEX) ? name : number);
    }

    /** @param chown runs as the user who has written the file */
    static void restore(StoredDump stored, ExternalProgram chown, String file) throws IOException {
        for (String key : List.of(OWNER_KEY, GROUP_KEY)) {
            Matcher noted = NOTE_PATTERN.matcher(stored.note(key).orElse(""));
            String prefix = key.equals(GROUP_KEY) ? ":" : "";
            if (noted.matches()
                    && !succeeds(chown.and("-fh", prefix + noted.group(2), file), stored)
                    && !succeeds(chown.and("-fh", prefix + noted.group(1), file), stored)) {
                stored.monitor()
                        .warn(
                                "The database did not get its former %s. If its application needs that, run on it: chown %s"
                                        .formatted(key, prefix + noted.group(2)));
            }
        }
    }

    private static boolean succeeds(ExternalProgram program, StoredDump stored) throws IOException {
        try {
            program.runForText(stored.monitor(), "");
            return true;
        } catch (JobFailed e) {
            return false;
        }
    }
}
