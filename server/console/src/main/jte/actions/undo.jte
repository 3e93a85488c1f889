@import io.holdfast.node.console.*
@param ConsoleRequest visit
@param java.util.UUID id
@if(visit.isUndoable(id))@template.actions.link(visit, "undo", "Undo …", id.toString())@endif
