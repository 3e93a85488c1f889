@import io.holdfast.node.api.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.backups.*
@param ListFilters query
@param int rows
@param int all
<div class="row apart space">
  <span class="soft">${PageFormat.count(query.skip() + 1)} to ${PageFormat.count(query.skip() + rows)} of ${PageFormat.count(all)}</span>
  <span class="row">
    @if(query.skip() > 0)<a class="btn quiet" href="${query.with("skip", "")}">Back to the first</a>@endif
    @if(query.skip() + rows < all)<a class="btn" href="${query.with("skip", query.skip() + rows)}">Show the next ${Math.min(JobSearchApi.PAGE, all - query.skip() - rows)}</a>@endif
  </span>
</div>
