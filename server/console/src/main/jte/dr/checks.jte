@param java.util.List<io.holdfast.node.console.dr.ChecklistItem> checks
@param boolean links = true
<ol class="steps">
  @for(var check : checks)
    <li><span class="${check.tone()}">@template.kit.i(check.icon())</span>
      @if(links && !check.path().isEmpty())<span><a href="${check.path()}">${check.text()}</a></span>@else<span>${check.text()}</span>@endif
      <span class="num">${check.figure()}</span>
      @if(!check.detail().isEmpty())<small>${check.detail()}</small>@endif</li>
  @endfor
</ol>
