@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@param ConsoleRequest visit
@param io.holdfast.node.console.admin.ListSlice<?> rows
@param String list
@if(rows.shown().size() < rows.total())
  <div class="row space"><span class="soft">${PageFormat.count(rows.from() + 1L)} to ${PageFormat.count(rows.end())} of ${PageFormat.count(rows.total())}</span>
    @if(rows.end() < rows.total())<a class="btn" href="${PageLinks.to(visit.request().getPath(), list, rows.end())}#${list}">More ${list}</a>@endif
    @if(rows.from() > 0)<a class="btn quiet" href="${visit.request().getPath()}#${list}">From the top</a>@endif
  </div>
@endif
