@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param HistoryView.Client history
!{var parts = stay.recoverability(history).parts();}
<p class="sentence">@for(int i = 0; i < parts.size(); i++)@if(i % 2 == 1)<b>${parts.get(i)}</b>@else${parts.get(i)}@endif@endfor</p>
