@import io.holdfast.node.api.*
@param PieceView backup
@for(var label : backup.facts().labels())
  @if(label.isWarning())<div class="notice bad gap">@template.kit.i("warn")<div>This backup is ${label.explained()}.</div></div>@endif
@endfor
