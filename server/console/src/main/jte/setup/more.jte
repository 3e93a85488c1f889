@import io.holdfast.node.console.setup.*
@import io.holdfast.web.page.PageFormat
@param PaginationWindow<?> window
@if(window.rows().size() < window.all())
  <p class="row space"><span class="soft">${window.from() + 1} to ${window.end()} of ${PageFormat.count(window.all())}</span>
    @if(window.end() < window.all())<a class="btn" href="?${window.field()}=${window.end()}#${window.field()}">More</a>@endif
    @if(window.from() > 0)<a class="btn quiet" href="?#${window.field()}">From the top</a>@endif</p>
@endif
