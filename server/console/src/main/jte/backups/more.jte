@import io.holdfast.node.api.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.backups.*
@param ListFilters query
@param int rows
@param int all
<div class="row apart space">
  <span class="soft">${PageFormat.count(query.offset() + 1)} to ${PageFormat.count(query.offset() + rows)} of ${PageFormat.count(all)}</span>
  <span class="row">
    @if(query.offset() > 0)<a class="btn quiet" href="${query.linkWith("skip", "")}">Back to the first</a>@endif
    @if(query.offset() + rows < all)<a class="btn" href="${query.linkWith("skip", query.offset() + rows)}">Show the next ${Math.min(JobSearchApi.PAGE, all - query.offset() - rows)}</a>@endif
  </span>
</div>
