@param io.holdfast.node.console.ConsoleRequest visit
@param java.util.List<io.holdfast.node.api.StatusView.Need> needs
<div id="needs" data-live>
  !{var rows = io.holdfast.node.console.dr.PagedRows.of(visit, "needs", needs);}
  @for(var need : rows.rows())<div class="notice warn">@template.kit.i("warn")<div>${io.holdfast.node.console.ActionItem.toPageText(need.what())}. @template.kit.cli(need.next())</div>@template.kit.remedy(visit, need)</div>@endfor
  @template.dr.more(rows)
</div>
