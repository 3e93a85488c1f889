@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@param ConsoleRequest visit
@param io.holdfast.node.console.admin.ListSlice<?> rows
@param String list
@if(rows.rows().size() < rows.total())
  <div class="row space"><span class="soft">${PageFormat.count(rows.offset() + 1L)} to ${PageFormat.count(rows.nextOffset())} of ${PageFormat.count(rows.total())}</span>
    @if(rows.nextOffset() < rows.total())<a class="btn" href="${PageLinks.to(visit.httpRequest().getPath(), list, rows.nextOffset())}#${list}">More ${list}</a>@endif
    @if(rows.offset() > 0)<a class="btn quiet" href="${visit.httpRequest().getPath()}#${list}">From the top</a>@endif
  </div>
@endif
