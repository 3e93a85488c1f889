@import io.holdfast.node.console.dr.*
@import io.holdfast.web.page.PageFormat
@param PagedRows<?> rows
@if(rows.rows().size() < rows.total())
  !{int last = rows.offset() + rows.rows().size();}
  <p class="note space">${PageFormat.count(rows.offset() + 1)} to ${PageFormat.count(last)} of ${PageFormat.count(rows.total())}. <a href="${rows.nextLink()}">${last < rows.total() ? "More" : "Back to the first"}</a></p>
@endif
