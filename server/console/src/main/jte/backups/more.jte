@import io.holdfast.node.api.*
@import io.holdfast.web.page.Words
@import io.holdfast.node.console.backups.*
@param Query query
@param int rows
@param int all
<div class="row apart space">
  <span class="soft">${Words.count(query.skip() + 1)} to ${Words.count(query.skip() + rows)} of ${Words.count(all)}</span>
  <span class="row">
    @if(query.skip() > 0)<a class="btn quiet" href="${query.with("skip", "")}">Back to the first</a>@endif
    @if(query.skip() + rows < all)<a class="btn" href="${query.with("skip", query.skip() + rows)}">Show the next ${Math.min(JobSearchApi.PAGE, all - query.skip() - rows)}</a>@endif
  </span>
</div>
