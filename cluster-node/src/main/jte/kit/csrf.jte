@param io.holdfast.node.console.Exchange visit
<input type="hidden" name="csrf" value="${visit.csrf()}">
