package io.holdfast.node.cli.support;

/** The terminal of a command that the console runs inside a server. */
public interface InServerTerminal extends Terminal {
    /** Limits the size of a node's response, to protect the server's heap. */
    int MAX_RESPONSE_BYTES = 16 << 20;

    /** Bound while the current thread runs such a command. */
    ScopedValue<InServerTerminal> CURRENT = ScopedValue.newInstance();

    /** Records that the command left a request awaiting approval. */
    void markAwaitingApproval();
}
