@import io.holdfast.node.console.dr.*
@import io.holdfast.web.page.PageFormat
@param PagedRows<?> rows
@if(rows.shown().size() < rows.all())
  !{int last = rows.before() + rows.shown().size();}
  <p class="note space">${PageFormat.count(rows.before() + 1)} to ${PageFormat.count(last)} of ${PageFormat.count(rows.all())}. <a href="${rows.next()}">${last < rows.all() ? "More" : "Back to the first"}</a></p>
@endif
