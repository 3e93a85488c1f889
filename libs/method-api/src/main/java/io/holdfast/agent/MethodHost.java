package io.holdfast.agent;

import java.nio.file.Path;
import java.time.InstantSource;

/**
 * The environment that an agent passes to a new method. The class of the package {@code files} has a public constructor that
 * takes one.
 *
 * @param version the version that the method must report
 * @param dataDir the agent's folder, in which a method may create a subfolder
 * @param workers the number of threads per job
 */
public record MethodHost(String version, Path dataDir, int workers, InstantSource clock) {
    /** The system property that gives a child process its agent's process id. */
    public static final String AGENT_PID = "holdfast.agent.pid";
}
