@param java.util.List<io.holdfast.node.api.CatalogApi.Silent> silent
@for(var catalog : silent)
  <div class="notice warn gap">@template.kit.i("warn")<div><b>Some backups may be missing here.</b> ${catalog.message()}</div></div>
@endfor
