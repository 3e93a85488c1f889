@param io.holdfast.web.page.Exchange visit
<input type="hidden" name="csrf" value="${visit.csrf()}">
