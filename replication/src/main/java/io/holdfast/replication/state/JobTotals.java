package io.holdfast.replication.state;

/**
 * The file and byte counts of a job.
 *
 * @param files files, folders and links seen
 * @param filesUnchanged of those, whose size, times and inode are as before
 * @param sourceBytes bytes that the piece represents
 * @param bytesRead bytes read from the source, or written to the target
 * @param bytesNew of those, in chunks that the storage lacked, before compression
 * @param bytesStored the same, as sealed frames; counted by the storage, unless that was silent at the job's end
 * @param warnings files that vanished or could not be read
 * @param asideMillis of a restore test: how long it took to compare the files, and to run its program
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
    /** Of a job that did nothing but move data. */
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

    /** The same with another {@link #bytesStored}. */
    public JobTotals withStored(long bytes) {
        return new JobTotals(
                files,
                filesUnchanged,
                sourceBytes,
                bytesRead,
                bytesNew,
                bytes,
                warnings,
                asideMillis);
    }

    /** Nothing moved. */
    public static final JobTotals NONE = new JobTotals(0, 0, 0, 0, 0, 0, 0);
}
