package io.holdfast.agent.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.agent.stream.BlockSource;
import java.io.IOException;
import java.nio.ByteBuffer;

/** The first bytes of a disk that is read as raw. A guest may have written them, so no file that they name is opened. */
final class ImageHeader {
    private static final int QCOW2_VERSION = 4;
    private static final int QCOW2_BACKING_FILE_OFFSET = 8;
    private static final int QCOW2_BACKING_FILE_SIZE = 16;
    private static final int QCOW2_INCOMPATIBLE_FEATURES = 72;
    private static final int QCOW2_EXTERNAL_DATA = 4;
    private static final int QED_FEATURES = 16;
    private static final int QED_BACKING_FILE = 1;

    private final ByteBuffer bytes = ByteBuffer.allocate(16 << 10);
    private final String text;

    ImageHeader(BlockSource disk) throws IOException {
        disk.read(0, bytes.array(), (int) Math.min(bytes.capacity(), disk.size()));
        this.text = new String(bytes.array(), ISO_8859_1);
    }

    boolean isQcow2() {
        return text.startsWith("QFI\373");
    }

    /** The name of a qcow2 image's backing file; empty if it has none. */
    String backingFile() {
        long offset = bytes.getLong(QCOW2_BACKING_FILE_OFFSET);
        int length = bytes.getInt(QCOW2_BACKING_FILE_SIZE);
        return isQcow2() && offset > 0 && length > 0 && offset <= text.length() - length
                ? text.substring((int) offset, (int) offset + length)
                : "";
    }

    /** Whether this is a qcow2, QED or VMDK image with a part of its data in other files. */
    boolean needsOtherFiles() {
        if (isQcow2()) {
            return bytes.getLong(QCOW2_BACKING_FILE_OFFSET) != 0
                    || (bytes.getInt(QCOW2_VERSION) >= 3
                            && (bytes.getLong(QCOW2_INCOMPATIBLE_FEATURES) & QCOW2_EXTERNAL_DATA) != 0);
        }
        return (text.startsWith("QED\0") && (bytes.get(QED_FEATURES) & QED_BACKING_FILE) != 0)
                || (text.startsWith("KDMV") && text.contains("parentFileNameHint"))
                || text.startsWith("# Disk DescriptorFile");
    }
}
