package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.concurrent.atomic.AtomicBoolean;

/** Gives restored files and folders their owner, extended attributes, mode and time, by descriptor. Thread-safe. */
final class AttributeWriter {
    private final JobMonitor monitor;
    private final OwnerMapper ownerMapper;
    private final boolean stripPrivileges;
    private final boolean isRoot = Posix.isRoot();
    private final AtomicBoolean warnedAboutOwners = new AtomicBoolean();

    AttributeWriter(JobMonitor monitor, OwnerMapper ownerMapper, boolean stripPrivileges) {
        this.stripPrivileges = stripPrivileges;
        this.monitor = monitor;
        this.ownerMapper = ownerMapper;
    }

    /**
     * Sets owner, xattrs, mode and time, in an order that preserves each and never widens access temporarily.
     *
     * @param existed whether the file may have an ACL that the backup lacks
     */
    void apply(int fd, byte[] path, ManifestEntry entry, boolean existed) throws Posix.Failure {
        FileAttributes attributes = entry.attributes();
        if (isRoot) {
            // Clears setuid and capabilities, so these come later.
            Posix.fchown(fd, ownerMapper.uid(attributes), ownerMapper.gid(attributes), path);
        } else {
            warnOwnersNotRestored();
        }
        if (existed) {
            dropAcls(fd, path, attributes);
        }
        boolean strips = stripPrivileges && entry.type() == ManifestEntry.Type.FILE;
        // Reverse order sets user.* first: these need a permission that the ACLs may remove.
        ownerMapper.xattrs(attributes).reversed().forEach((name, value) -> {
            if (!FileScanner.NETWORK_ACLS.contains(name)
                    && (!strips || !name.equals(PrivilegedFileCounts.CAPABILITY_XATTR))) {
                setXattr(fd, path, name, value);
            }
        });
        if (entry.type() != ManifestEntry.Type.SYMLINK) {
            Posix.fchmod(fd, attributes.mode() & ~(strips ? PrivilegedFileCounts.SET_UID_OR_GID : 0), path);
        }
        // After the mode: chmod rewrites an NFSv4 ACL.
        attributes.xattrs().forEach((name, value) -> {
            if (FileScanner.NETWORK_ACLS.contains(name)) {
                setXattr(fd, path, name, value);
            }
        });
        Posix.futimens(fd, attributes.modified(), path);
    }

    private void warnOwnersNotRestored() {
        if (warnedAboutOwners.compareAndSet(false, true)) {
            monitor.warn("owners are not restored: the agent does not run as root");
        }
    }

    private void setXattr(int fd, byte[] path, String name, byte[] value) {
        if (!FileScanner.isBackedUpXattr(name)) {
            monitor.warning(path, "attribute " + name + " refused");
            return;
        }
        boolean isLabel = name.equals(FileScanner.SELINUX_LABEL);
        if (isLabel && (stripPrivileges || !isRoot)) {
            return; // a label can grant a program privileges; the file keeps its folder's default
        }
        try {
            Posix.fsetxattr(fd, name, value, path);
        } catch (Posix.Failure e) {
            if (isLabel && e.errno() == Posix.EOPNOTSUPP) {
                return; // FAT and NFS have one label for the whole mount
            }
            monitor.warning(path, "attribute not restored: " + e.getMessage());
        }
    }

    /** Removes the ACLs that the backup does not have. */
    private static void dropAcls(int fd, byte[] path, FileAttributes attributes) throws Posix.Failure {
        if (!attributes.xattrs().containsKey(FileScanner.DEFAULT_ACL)) {
            Posix.fremovexattr(fd, FileScanner.DEFAULT_ACL, path);
        }
        if (!attributes.xattrs().containsKey(FileScanner.ACCESS_ACL)) {
            try {
                // A minimal ACL removes the ACL and sets the mode atomically. A plain removal would
                // briefly give the group the permissions of the ACL mask.
                Posix.fsetxattr(fd, FileScanner.ACCESS_ACL, minimalAcl(attributes.mode()), path);
            } catch (Posix.Failure e) {
                if (e.errno() != Posix.EOPNOTSUPP) {
                    throw e;
                }
            }
        }
    }

    /** Version 2; owner, group and others, each as u16 tag, u16 rights, u32 no id. */
    private static byte[] minimalAcl(int mode) {
        ByteBuffer acl = ByteBuffer.allocate(28).order(ByteOrder.LITTLE_ENDIAN).putInt(2);
        acl.putShort((short) 0x01).putShort((short) (mode >> 6 & 7)).putInt(-1);
        acl.putShort((short) 0x04).putShort((short) (mode >> 3 & 7)).putInt(-1);
        return acl.putShort((short) 0x20)
                .putShort((short) (mode & 7))
                .putInt(-1)
                .array();
    }
}
