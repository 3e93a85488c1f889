package io.holdfast.agent.settings;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.google.protobuf.ByteString;
import io.holdfast.agent.files.TreeRemoval;
import io.holdfast.agent.orders.SettingsPieceCodec;
import io.holdfast.agent.proto.v1.Setting;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.TagRule;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads and writes the settings in a folder, such as {@code /etc/chrony}: files, folders and symlinks, with their nine
 * permission bits and owner names. The folder itself is the setting with the empty name.
 *
 * <p>A restore builds the new folder in a private sibling folder and swaps it in by renaming, so programs never see a mix of
 * old and new settings, and nobody can swap a path while root writes. The next call completes a swap interrupted by power loss.
 * Only root and the agent's user may have write access to the folder's parent.
 *
 * @param keepRules match device-specific top-level files, such as keys, which are neither backed up nor replaced
 */
record FolderSettingsAdapter(Path folder, List<TagRule> keepRules, SettingsAdapterFactory.Tag tagSource)
        implements SettingsAdapter {
    private static final int MAX_DEPTH = 16;

    /** Ordered from the highest mode bit to the lowest. */
    private static final List<PosixFilePermission> PERMISSION_BITS = List.of(PosixFilePermission.values());

    private Path workDir() {
        return folder.resolveSibling("." + folder.getFileName() + ".holdfast");
    }

    @Override
    public String tag() throws IOException {
        recover();
        return tagSource.get();
    }

    /** Completes an interrupted swap and deletes the work folder. If the old folder was moved away, the new one is complete. */
    private void recover() throws IOException {
        if (Files.exists(workDir().resolve("old"), NOFOLLOW_LINKS)
                && Files.exists(workDir().resolve("new"), NOFOLLOW_LINKS)
                && Files.notExists(folder, NOFOLLOW_LINKS)) {
            Files.move(workDir().resolve("new"), folder, StandardCopyOption.ATOMIC_MOVE);
            DurableFile.syncParent(folder);
        }
        TreeRemoval.remove(workDir());
    }

    private boolean isKept(String name) {
        return !name.isEmpty()
                && !name.contains("/")
                && TagRule.choose(keepRules, name).isPresent();
    }

    @Override
    public List<Setting> readSettings() throws IOException {
        recover();
        try (DirectoryStream<Path> parent = Files.newDirectoryStream(Objects.requireNonNull(folder.getParent()))) {
            Walk walk = new Walk();
            walk.collectSettings((SecureDirectoryStream<Path>) parent, folder, "", 0);
            return List.copyOf(walk.found.values());
        } catch (DirectoryIteratorException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    /** Collects the settings through folder descriptors, without following symlinks. */
    private final class Walk {
        final SortedMap<String, Setting> found = new TreeMap<>();
        private long bytes;

        void collectSettings(SecureDirectoryStream<Path> parent, Path path, String name, int depth) throws IOException {
            Path last = Objects.requireNonNull(path.getFileName());
            PosixFileAttributes attributes = parent.getFileAttributeView(
                            last, PosixFileAttributeView.class, NOFOLLOW_LINKS)
                    .readAttributes();
            if (depth > MAX_DEPTH
                    || attributes.isOther()
                    || name.contains("\uFFFD")
                    || (depth == 0 && !attributes.isDirectory())) {
                throw new IOException(
                        "%s is not a setting: expected a folder with files, symlinks and folders, named in UTF-8, at most %s deep"
                                .formatted(path, MAX_DEPTH));
            }
            Setting.Builder setting = Setting.newBuilder().setName(name);
            if (attributes.isSymbolicLink()) {
                setting.setKind(Setting.Kind.LINK)
                        .setValue(ByteString.copyFromUtf8(
                                Files.readSymbolicLink(path).toString()));
            } else {
                setting.setUser(attributes.owner().getName())
                        .setGroup(attributes.group().getName())
                        .setMode(attributes.permissions().stream()
                                .mapToInt(bit -> 0400 >> PERMISSION_BITS.indexOf(bit))
                                .sum());
            }
            if (attributes.isRegularFile()) {
                try (InputStream in = Channels.newInputStream(
                        parent.newByteChannel(last, Set.of(StandardOpenOption.READ, NOFOLLOW_LINKS)))) {
                    setting.setValue(ByteString.copyFrom(in.readNBytes(SettingsPieceCodec.MAX_BYTES + 1)));
                }
            }
            found.put(name, (attributes.isDirectory() ? setting.setKind(Setting.Kind.FOLDER) : setting).build());
            bytes += setting.getValue().size();
            SettingsPieceCodec.requireWithinLimits(found.size(), bytes);
            if (attributes.isDirectory()) {
                try (SecureDirectoryStream<Path> below = parent.newDirectoryStream(last, NOFOLLOW_LINKS)) {
                    for (Path child : below) {
                        String childName = (name.isEmpty() ? "" : name + "/") + child.getFileName();
                        if (!isKept(childName)) {
                            collectSettings(below, child, childName, depth + 1);
                        }
                    }
                }
            }
        }
    }

    @Override
    public void writeSettings(List<Setting> all) throws IOException {
        List<Setting> settings = all.stream()
                .filter(setting -> !isKept(setting.getName().split("/", 2)[0]))
                .toList();
        requireTree(settings);
        recover();
        boolean exists = Files.exists(folder, NOFOLLOW_LINKS);
        if (exists && !Files.isDirectory(folder, NOFOLLOW_LINKS)) {
            throw new IOException(
                    "%s is not a folder; name the real one in %s".formatted(folder, SettingsAdapterFactory.FILE_NAME));
        }
        Files.createDirectory(workDir(), PosixFilePermissions.asFileAttribute(permissions(0700)));
        try {
            Path next = workDir().resolve("new");
            for (Setting setting : settings) {
                createEntry(next.resolve(setting.getName()), setting);
            }
            if (exists) {
                linkKeptFiles(next);
            }
            for (Setting setting : settings.reversed()) {
                applyAttributes(next.resolve(setting.getName()), setting);
            }
            DurableFile.syncFolder(workDir());
            if (exists) {
                Files.move(folder, workDir().resolve("old"), StandardCopyOption.ATOMIC_MOVE);
            }
            Files.move(next, folder, StandardCopyOption.ATOMIC_MOVE);
            DurableFile.syncParent(folder);
        } catch (InvalidPathException e) {
            throw new IOException("The backup has a name or a symlink that no file system takes", e);
        } finally {
            recover();
        }
    }

    /** Requires unique names, each in an earlier folder, so that no path escapes the tree or passes through a symlink. */
    private static void requireTree(List<Setting> settings) throws IOException {
        if (settings.isEmpty()
                || !settings.getFirst().getName().isEmpty()
                || settings.getFirst().getKind() != Setting.Kind.FOLDER) {
            throw new IOException("The backup is not of a folder");
        }
        Map<String, Setting.Kind> before = new HashMap<>(Map.of("", Setting.Kind.FOLDER));
        for (Setting setting : settings.subList(1, settings.size())) {
            String name = setting.getName();
            String[] steps = name.split("/", -1);
            if (steps.length > MAX_DEPTH
                    || Stream.of(steps).anyMatch(step -> step.matches("\\.{0,2}"))
                    || before.get(name.substring(0, Math.max(0, name.lastIndexOf('/')))) != Setting.Kind.FOLDER
                    || before.put(name, setting.getKind()) != null) {
                throw new IOException(
                        "The backup has a setting that is not in its folder; its device may be compromised");
            }
        }
    }

    private static void createEntry(Path path, Setting setting) throws IOException {
        switch (setting.getKind()) {
            case FOLDER -> Files.createDirectory(path);
            case LINK ->
                Files.createSymbolicLink(path, Path.of(setting.getValue().toStringUtf8()));
            case VALUE -> Files.write(path, setting.getValue().toByteArray(), StandardOpenOption.CREATE_NEW);
            case UNRECOGNIZED ->
                throw new IOException("The backup has a kind of setting that this agent does not know");
        }
    }

    private void linkKeptFiles(Path next) throws IOException {
        try (DirectoryStream<Path> own =
                Files.newDirectoryStream(folder, path -> isKept(String.valueOf(path.getFileName())))) {
            for (Path path : own) {
                if (Files.isDirectory(path, NOFOLLOW_LINKS)) {
                    throw new IOException(path + " is a folder, and only files can be kept");
                }
                Files.createLink(next.resolve(path.getFileName()), path);
            }
        }
    }

    /** Sets the owner and mode of a file or folder, and syncs it to disk. */
    private static void applyAttributes(Path path, Setting setting) throws IOException {
        if (setting.getKind() == Setting.Kind.LINK) {
            return;
        }
        UserPrincipalLookupService accounts = path.getFileSystem().getUserPrincipalLookupService();
        PosixFileAttributeView view = Files.getFileAttributeView(path, PosixFileAttributeView.class);
        try (FileChannel open = FileChannel.open(path, StandardOpenOption.READ)) {
            view.setGroup(accounts.lookupPrincipalByGroupName(setting.getGroup()));
            view.setOwner(accounts.lookupPrincipalByName(setting.getUser()));
            view.setPermissions(permissions(setting.getMode()));
            open.force(true);
        } catch (UserPrincipalNotFoundException e) {
            throw new IOException("This device has no user or group '" + e.getName() + "'; nothing was changed", e);
        }
    }

    private static Set<PosixFilePermission> permissions(int mode) {
        return PERMISSION_BITS.stream()
                .filter(bit -> (mode & (0400 >> PERMISSION_BITS.indexOf(bit))) != 0)
                .collect(Collectors.toSet());
    }
}
