@import io.holdfast.web.page.PageText
@param java.util.List<io.holdfast.node.console.dr.ChecklistItem> checks
@param boolean links = true
<ol class="steps">
  @for(var check : checks)
    <li><span class="${check.tone()}">@template.kit.i(check.icon())</span>
      @if(links && !check.path().isEmpty())<span><a href="${check.path()}">${PageText.of(check.text())}</a></span>@else<span>${PageText.of(check.text())}</span>@endif
      <span class="num">${check.figure()}</span>
      @if(!check.detail().isEmpty())<small>${PageText.of(check.detail())}</small>@endif</li>
  @endfor
</ol>
