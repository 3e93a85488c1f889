package io.holdfast.standard;

/** The flags in a restore's output that nodes set and methods read. */
public final class RestoreFlags {
    /** Removes from the target what the backup does not have. */
    public static final String DELETE = "delete";

    /** Updates a warm copy, which stays ready for the next backup. A restore without this flag hands the copy over. */
    public static final String WARM = "warm";

    /** Refuses to hand over a warm copy of files or of a disk to which somebody else has written. */
    public static final String GUARDED = "guarded";

    /** The target of a restore of files is the path of what is restored, also if that is a file. */
    public static final String IN_PLACE = "in-place";

    /** Starts the restored guest as early as possible. */
    public static final String START = "start";

    /** Starts the data in isolation and discards it. The target and its warm copy stay as they are. */
    public static final String TEST = "test";

    /** The phase of a restore with {@link #START} from the moment that its guest runs. */
    public static final String GUEST_RUNNING_PHASE = "guest runs";

    /** The param of the input of a plan's or a warm copy's restore. It names the client's source, which is written to its own place. */
    public static final String SOURCE_PARAM = "of";

    private RestoreFlags() {}
}
