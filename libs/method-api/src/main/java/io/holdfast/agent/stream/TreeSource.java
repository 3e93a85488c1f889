package io.holdfast.agent.stream;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/** The contents of the files in a {@link TreeListing}. */
public interface TreeSource {
    /** Gives each of these files to the receiver, in this order. */
    void fetch(List<String> paths, Receiver receiver) throws IOException;

    /** Takes fetched files. */
    interface Receiver {
        /** Consumes the next file. {@code content} is empty if the file could not be fetched. */
        void accept(Optional<InputStream> content) throws IOException;
    }
}
