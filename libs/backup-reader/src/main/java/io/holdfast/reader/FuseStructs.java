package io.holdfast.reader;

import java.lang.foreign.MemorySegment;
import java.lang.reflect.Method;
import org.cryptomator.jfuse.api.FuseConfig;
import org.cryptomator.jfuse.api.Stat;

/** Sets the fields of libfuse's structs that jfuse's API leaves out, through the bindings that jfuse has for this platform. */
final class FuseStructs {
    private final Field inode;
    private final Field blocks;
    private final Field device;
    private final Field useInode;

    private record Field(Method segment, Method setter) {
        void set(Object struct, Object value) {
            try {
                setter.invoke(null, segment.invoke(struct), value);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    /**
     * Fails before anything is mounted if jfuse's internals have changed.
     *
     * @param platform the package of jfuse's implementation
     */
    FuseStructs(String platform) {
        this.inode = field(platform, "StatImpl", "stat", "st_ino", long.class);
        this.blocks = field(platform, "StatImpl", "stat", "st_blocks", long.class);
        this.device = field(platform, "StatImpl", "stat", "st_rdev", long.class);
        this.useInode = field(platform, "FuseConfigImpl", "fuse_config", "use_ino", int.class);
    }

    private static Field field(String platform, String wrapper, String struct, String name, Class<?> type) {
        try {
            Method segment = Class.forName(platform + "." + wrapper).getMethod("segment");
            segment.setAccessible(true);
            return new Field(
                    segment,
                    Class.forName(platform + ".extr.fuse3." + struct).getMethod(name, MemorySegment.class, type));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("This jfuse cannot set " + name, e);
        }
    }

    /** Makes libfuse pass on the numbers of {@link #setInode}. */
    void useInodes(FuseConfig config) {
        useInode.set(config, 1);
    }

    void setInode(Stat stat, long number) {
        inode.set(stat, number);
    }

    /** Needed because {@code tar --sparse} treats a file without blocks as one hole, and does not read it. */
    void setAllocated(Stat stat, long bytes) {
        blocks.set(stat, Math.ceilDiv(bytes, 512));
    }

    void setDevice(Stat stat, long number) {
        device.set(stat, number);
    }
}
