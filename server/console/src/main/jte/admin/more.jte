@import io.holdfast.node.console.*
@import io.holdfast.web.page.Links
@import io.holdfast.web.page.Words
@param Visit visit
@param io.holdfast.node.console.admin.Rows<?> rows
@param String list
@if(rows.shown().size() < rows.total())
  <div class="row space"><span class="soft">${Words.count(rows.from() + 1L)} to ${Words.count(rows.end())} of ${Words.count(rows.total())}</span>
    @if(rows.end() < rows.total())<a class="btn" href="${Links.to(visit.request().getPath(), list, rows.end())}#${list}">More ${list}</a>@endif
    @if(rows.from() > 0)<a class="btn quiet" href="${visit.request().getPath()}#${list}">From the top</a>@endif
  </div>
@endif
