@param io.holdfast.node.console.Visit visit
<input type="hidden" name="csrf" value="${visit.csrf()}">
