package io.holdfast.node.api;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link NodeApi} for method packages and hooks, and their installation on agents. Each node answers for itself and its site's
 * agents; nothing is forwarded. Administrators' signed statements are resources of the types {@code method}, {@code vendor} and {@code hook}.
 */
public interface MethodApi {
    /**
     * The packages that this node has, and what it has seen of the agents.
     *
     * @param name the method whose checks are wanted; null for those of all methods that have a problem
     */
    @Route("GET /methods?name")
    Repository methods(@Nullable String name);

    /** The hooks that this node has seen on the agents of its site. Empty unless it is the node that looks after them. */
    @Route("GET /hooks")
    List<HookMachine> hooks();

    /** A part of a package, from an offset on. */
    @Route("GET /methods/packages/{sha256}?offset=0")
    @AllowNodes("fetches the packages that it lacks")
    Part packagePart(PartAt place);

    /** Uploads the next part of a package. The package is not distributed until a statement names it. */
    @Route("POST /methods/packages")
    Received uploadPackage(Part part);

    /** Asks a client's agent at this node's site for its methods now, and pushes what it lacks. */
    @Route(value = "POST /methods/pushes", patience = Route.Patience.MOVE)
    List<Check> pushMethods(Push push);

    /**
     * One node's copy of the repository.
     *
     * @param location as the MBR names it
     * @param packages the digests of those that the cluster state names and this node has
     */
    record Repository(String node, String location, List<String> packages, List<Check> checks) {}

    /**
     * The result of checking one method on one agent.
     *
     * @param client its name
     * @param version that it has now; null when it has none, or did not say
     * @param problem why the agent lacks the intended version
     * @param steps of the protocol, for display; only in the answer to a push
     */
    record Check(
            String client,
            String site,
            String method,
            @Nullable String version,
            @Nullable String problem,
            Moment at,
            List<String> steps) {}

    /**
     * The last check of the hooks on one of a client's two machines.
     *
     * @param assigned the hooks that it was to have then, each with the epoch milliseconds at which its file was chosen
     * @param hooks as of its last answer
     * @param silence why it did not answer
     */
    record HookMachine(
            UUID client,
            boolean standIn,
            Map<String, Long> assigned,
            List<HookCheck> hooks,
            @Nullable String silence,
            Moment at) {}

    /**
     * A hook that a machine is to have, or still has.
     *
     * @param sha256 of its file there; null if it has none, or another that was placed by hand
     * @param problem why it is not as signed
     */
    record HookCheck(
            String hook, @Nullable String sha256, @Nullable String problem) {}

    /** An offset within the package that has this digest. */
    record PartAt(String sha256, long offset) {}

    /**
     * At most 512 KiB of a package.
     *
     * @param bytes of the whole package
     * @param content in base64
     */
    record Part(String sha256, long bytes, long offset, String content) {}

    /** The number of bytes received so far, which is the offset of the next part. A complete package is durable. */
    record Received(long bytes) {}

    /**
     * A request to push methods to a client's agent.
     *
     * @param client name or id
     * @param name one method; null for all that the client needs or has
     */
    record Push(String client, @Nullable String name) {}
}
