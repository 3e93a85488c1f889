package io.holdfast.replication.state;

/**
 * The file and byte counts of a job.
 *
 * @param files the files, folders and links seen
 * @param filesUnchanged the files whose size, times and inode are unchanged
 * @param sourceBytes the bytes that the piece represents
 * @param bytesRead the bytes read from the source, or written to the target
 * @param bytesNew the read bytes in chunks that the storage lacked, before compression
 * @param bytesStored the size of those chunks as sealed frames; counted by the storage, unless it was unreachable at the job's
 *     end
 * @param warnings the files that vanished or could not be read
 * @param asideMillis the time that a restore test spent comparing files and running its program
 */
public record JobTotals(
        long files,
        long filesUnchanged,
        long sourceBytes,
        long bytesRead,
        long bytesNew,
        long bytesStored,
        long warnings,
        long asideMillis) {
    /** Creates totals without restore test time. */
    public JobTotals(
            long files,
            long filesUnchanged,
            long sourceBytes,
            long bytesRead,
            long bytesNew,
            long bytesStored,
            long warnings) {
        this(files, filesUnchanged, sourceBytes, bytesRead, bytesNew, bytesStored, warnings, 0);
    }

    public JobTotals withBytesStored(long bytes) {
        return new JobTotals(files, filesUnchanged, sourceBytes, bytesRead, bytesNew, bytes, warnings, asideMillis);
    }

    public static final JobTotals NONE = new JobTotals(0, 0, 0, 0, 0, 0, 0);
}
