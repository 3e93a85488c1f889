package io.holdfast.agent;

import java.nio.file.Path;
import java.time.InstantSource;

/**
 * The environment that an agent passes to a new method. The class of the package {@code files} has a public constructor that takes one.
 *
 * @param version what the method must tell as its version
 * @param dataDir the agent's folder; a method may keep a folder of its own there
 * @param workers threads of a job
 */
public record MethodHost(String version, Path dataDir, int workers, InstantSource clock) {
    /** The system property that a child process has: the id of its agent's process. */
    public static final String AGENT_PID = "holdfast.agent.pid";
}
