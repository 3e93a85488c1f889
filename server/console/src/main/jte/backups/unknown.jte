@param io.holdfast.node.api.HistoryView history
@if(history.unknown() != null)
  <div class="notice warn gap2">@template.kit.i("warn")<div><b>The outcomes of past days are unknown.</b> ${history.unknown()}.</div><a class="btn" href="/catalogs">Catalogs</a></div>
@endif
