package io.holdfast.chunk.bucket;

/** The source of a bucket's access key. */
public enum AccessKeySource {
    FILE("the file that --credentials names"),
    ENVIRONMENT("AWS_ACCESS_KEY_ID in the environment"),
    WEB_IDENTITY("the web identity that AWS_WEB_IDENTITY_TOKEN_FILE names"),
    PROFILE("this user's AWS profile"),
    CONTAINER("the container's role"),
    INSTANCE("the machine's role");

    private final String description;

    AccessKeySource(String description) {
        this.description = description;
    }

    /** Returns a phrase that follows "from" in a message. */
    public String description() {
        return description;
    }

    /** Whether it depends on the user or environment of the process, so that another process may lack it. */
    public boolean isProcessSpecific() {
        return this != FILE && this != INSTANCE;
    }
}
