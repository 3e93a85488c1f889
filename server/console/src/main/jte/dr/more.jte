@import io.holdfast.node.console.dr.*
@import io.holdfast.web.page.Words
@param Rows<?> rows
@if(rows.shown().size() < rows.all())
  !{int last = rows.before() + rows.shown().size();}
  <p class="note space">${Words.count(rows.before() + 1)} to ${Words.count(last)} of ${Words.count(rows.all())}. <a href="${rows.next()}">${last < rows.all() ? "More" : "Back to the first"}</a></p>
@endif
