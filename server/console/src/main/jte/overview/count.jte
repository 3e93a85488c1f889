@param long count
@param String tone
@param String link
<td class="num soft">@if(count == 0)0@else<a class="${tone}" href="${link}">${io.holdfast.web.page.PageFormat.count(count)}</a>@endif</td>
