package io.holdfast.agent.files;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.chunk.ManifestEntry;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Iterator;

/** The files and folders that a restore was to create, and that its undo removes. The list stays in its {@link UndoFolder}. */
record CreatedFiles(UndoFolder folder) {
    static final String FILE = "created";

    /** Receives a path below the target. */
    interface Visitor {
        void visit(int parentFd, byte[] path, FileScanner.Stat stat) throws IOException;
    }

    static void append(DataOutputStream list, byte[] path, boolean isFolder) throws IOException {
        list.writeBoolean(isFolder);
        list.writeInt(path.length);
        list.write(path);
    }

    boolean isKnown() {
        return Files.exists(folder.path().resolve(FILE));
    }

    /** Visits those that exist: the files, and then the folders, each after those in it. */
    void visit(int targetFd, Visitor visitor) throws IOException {
        if (!isKnown()) {
            return;
        }
        try (DataInputStream list = new DataInputStream(new BufferedInputStream(
                        Files.newInputStream(folder.path().resolve(FILE))));
                ExternalSorter folders = new ExternalSorter(folder.path(), ExternalSorter.MEMORY_BYTES);
                FolderHandles handles = new FolderHandles(targetFd)) {
            for (int isFolder = list.read(); isFolder >= 0; isFolder = list.read()) {
                byte[] path = list.readNBytes(list.readInt());
                if (isFolder == 0) {
                    visit(handles, path, false, visitor);
                } else if (path.length < Character.MAX_VALUE - Integer.BYTES) {
                    // The longest path sorts first.
                    folders.add(Bytes.concat(Ints.toByteArray(Integer.MAX_VALUE - path.length), path));
                }
            }
            for (Iterator<byte[]> each = folders.sorted(); each.hasNext(); ) {
                byte[] sorted = each.next();
                visit(handles, Arrays.copyOfRange(sorted, Integer.BYTES, sorted.length), true, visitor);
            }
        }
    }

    private static void visit(FolderHandles handles, byte[] path, boolean isFolder, Visitor visitor)
            throws IOException {
        FileScanner.Stat stat;
        try {
            stat = OverwriteCheck.statOrNull(handles, path);
        } catch (Posix.Failure e) {
            if (e.errno() == Posix.ENOTDIR || e.errno() == Posix.ELOOP) {
                return; // something else has taken its folder's place
            }
            throw e;
        }
        if (stat != null && isFolder == (stat.type() == ManifestEntry.Type.DIRECTORY)) {
            visitor.visit(handles.open(RestoreFolderManager.parent(path)), path, stat);
        }
    }
}
