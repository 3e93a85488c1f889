@param io.holdfast.node.console.ConsoleRequest visit
@param java.util.List<io.holdfast.node.console.ActionItem> notes
@for(var note : notes)
  <li>@template.kit.i("info")<div>${note.text()}.</div>@if(note.isOpenTo(visit.rights()))<a class="btn" href="${note.page()}">${note.button()}</a>@endif</li>
@endfor
