@import io.holdfast.web.page.WebExchange
@import io.holdfast.web.page.PageFormat
@param WebExchange visit
@param io.holdfast.node.api.Moment at
@if(at == null)<span class="soft">never</span>@else<time datetime="${at.iso()}" title="${PageFormat.timestamp(at)}">${PageFormat.relativeTime(at, visit.now())}</time>@endif