package io.holdfast.node.access;

import io.holdfast.node.api.UndoApi;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The handlers that {@link CallPolicies} names for undo, which takes the right to restore each of its clients. */
final class UndoAccess {
    private UndoAccess() {}

    static List<UndoApi.Undoable> undoables(ClientScope scope, @Nullable String id) {
        return scope.filter(scope.api().undoables(id), UndoApi.Undoable::client);
    }

    static UndoApi.UndoJobs startUndo(ClientScope scope, UndoApi.UndoStart request) {
        RecordGrowthLimit.check(scope.state(), request);
        if (scope.isClusterWide()) {
            return scope.api().startUndo(request);
        }
        List<UndoApi.Undoable> copies = scope.api().undoables(request.id());
        return scope.require(
                        !copies.isEmpty() && copies.stream().allMatch(copy -> scope.contains(copy.client())),
                        "all clients of that undo")
                .startUndo(request);
    }
}
