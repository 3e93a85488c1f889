@import io.holdfast.web.page.Exchange
@import io.holdfast.web.page.Words
@param Exchange visit
@param io.holdfast.node.api.Moment at
@if(at == null)<span class="soft">never</span>@else<time datetime="${at.iso()}" title="${Words.exact(at)}">${Words.when(at, visit.now())}</time>@endif