package io.holdfast.agent.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What the record of a warm copy says about one disk.
 *
 * @param bytes the size of the disk that it holds
 * @param content the content id of that disk; empty until an update is complete
 * @param stamp the file's size and time after the last update; empty for a device, and while an update runs
 */
record WarmDiskNote(QemuImage image, long inode, long bytes, String content, String stamp) {
    private static final Pattern FORM =
            Pattern.compile("(\\w+) (-?\\d{1,19}) (\\d{1,15}) (\\w*) (\\S*) (/.*)", Pattern.DOTALL);

    static Optional<WarmDiskNote> parse(String text) {
        Matcher words = FORM.matcher(text);
        if (!words.matches()) {
            return Optional.empty();
        }
        return Optional.of(new WarmDiskNote(
                new QemuImage(Path.of(words.group(6)), words.group(1)),
                Long.parseLong(words.group(2)),
                Long.parseLong(words.group(3)),
                words.group(4),
                words.group(5)));
    }

    String encode() {
        return String.join(
                " ",
                image.format(),
                "" + inode,
                "" + bytes,
                content,
                stamp,
                image.path().toString());
    }

    WarmDiskNote with(String newContent, String newStamp) {
        return new WarmDiskNote(image, inode, bytes, newContent, newStamp);
    }

    /** Whether the file is known to be as the last update has left it. */
    boolean isUntouched() throws IOException {
        return !stamp.isEmpty() && stamp.equals(stampOf(image.path())) && inode == inodeOf(image.path());
    }

    /** 0 for a device, whose node is created anew at each boot. */
    static long inodeOf(Path path) throws IOException {
        return Files.isRegularFile(path) ? (Long) Files.getAttribute(path, "unix:ino") : 0;
    }

    /** Leaves out the time of the last status change, because libvirt changes the owner of each image that a guest reads. */
    static String stampOf(Path path) throws IOException {
        return Files.isRegularFile(path) ? Files.size(path) + "@" + Files.getLastModifiedTime(path) : "";
    }
}
