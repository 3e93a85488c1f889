package io.holdfast.node.api;

import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for finding files in backups. */
public interface FindApi {
    /**
     * Searches through the agents of the clients that the caller may restore, since servers cannot read file names. Each agent sees
     * the pattern, so only one owner's are asked by default. The others, and unreachable agents, are reported in the result.
     */
    @Route(
            value = "GET /files?pattern=&exact=false&client&at&limit=50&scope&owner&allOwners=false",
            patience = Route.Patience.LONG)
    @AllowNodes("forwards reads to the leader")
    @AllowOwners
    FoundView find(Search search);

    /**
     * A file search.
     *
     * @param pattern a substring of a name, or a glob with {@code *} or {@code ?}; with a slash, it is matched against paths
     * @param exact whether the pattern is one absolute path instead, as answers spell it
     * @param client name or id; absent: all
     * @param at only in the last backup until then, epoch microseconds; absent: in all
     * @param limit paths in the answer, 1 to 500
     * @param scope roles with their scopes: only clients that these may restore are asked; absent: all. The server sets it for a
     *     caller who has a scope, so that it holds at the leader, too
     * @param owner only this owner's clients; absent: those of operators and console users, or of the only owner
     * @param allOwners whether the agents of all owners may see the pattern
     */
    record Search(
            String pattern,
            boolean exact,
            @Nullable String client,
            @Nullable Long at,
            int limit,
            @Nullable String scope,
            @Nullable String owner,
            boolean allOwners) {
        /** Creates a search without a scope or an owner. */
        public Search(String pattern, boolean exact, @Nullable String client, @Nullable Long at, int limit) {
            this(pattern, exact, client, at, limit, null, null, false);
        }

        /** Returns a copy limited to the clients that the given roles may restore. */
        public Search within(String roles) {
            return new Search(pattern, exact, client, at, limit, roles, owner, allOwners);
        }

        /** Returns a copy for the clients of one owner, or of all. */
        public Search of(@Nullable String owner, boolean allOwners) {
            return new Search(pattern, exact, client, at, limit, scope, owner, allOwners);
        }
    }
}
