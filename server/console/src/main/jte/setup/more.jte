@import io.holdfast.node.console.setup.*
@import io.holdfast.web.page.PageFormat
@param PaginationWindow<?> window
@if(window.rows().size() < window.total())
  <p class="row space"><span class="soft">${window.offset() + 1} to ${window.nextOffset()} of ${PageFormat.count(window.total())}</span>
    @if(window.nextOffset() < window.total())<a class="btn" href="?${window.offsetParam()}=${window.nextOffset()}#${window.offsetParam()}">More</a>@endif
    @if(window.offset() > 0)<a class="btn quiet" href="?#${window.offsetParam()}">From the top</a>@endif</p>
@endif
