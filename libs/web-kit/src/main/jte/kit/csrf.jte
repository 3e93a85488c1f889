@param io.holdfast.web.page.WebExchange visit
<input type="hidden" name="csrf" value="${visit.csrfToken()}">
