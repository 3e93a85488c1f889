@import io.holdfast.node.console.*
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param java.util.List<io.holdfast.node.api.StatusView.Need> needs
!{var rows = io.holdfast.node.console.dr.PagedRows.of(visit, "late", needs);}
@for(var need : rows.rows())
  <div class="notice warn">@template.kit.i("warn")<div>${ActionItem.toPageText(need.what())}.
    <div class="row space">@if(visit.rights().maySomewhere(Permission.RESTORE))@for(String link : ActionItem.restoreLinks(need))<a class="btn" href="${link}">Restore what came back</a>@endfor@endif@template.kit.remedy(visit, need)@template.kit.cli(need.next())</div></div></div>
@endfor
@template.dr.more(rows)
