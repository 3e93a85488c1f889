@import io.holdfast.node.api.StatusView
@import io.holdfast.node.console.*
@import io.holdfast.standard.Permission
@import io.holdfast.standard.Resource
@import io.holdfast.web.page.PageLinks
@param ConsoleRequest visit
@param Resource client
@param StatusView.Need need
<%-- The ransomware alert of a client. The command of a suspect backup ends in its id. --%>
!{boolean suspect = need.kind().equals("suspect-backup"); var backup = need.next().substring(need.next().lastIndexOf(' ') + 1); boolean restores = visit.rights().may(Permission.RESTORE, client);}
<div class="notice bad gap2">@template.kit.i("warn")<div>${ActionItem.toPageText(need.what())}.
  <div class="row space">
    @if(restores)<a class="btn primary" href="${PageLinks.to("/restore/last-clean", "client", client.name())}">Restore the last clean backup</a>@endif
    @if(suspect && restores)<a class="btn" href="${PageLinks.to("/restore/changes", "point", backup)}">See what changed</a>@endif
    @if(suspect && visit.rights().may(Permission.HOLD, client))<a class="btn" href="${PageLinks.to("/do/mark", "0", backup, "back", PageLinks.clientPage(client.name()))}">Mark it good or bad …</a>@endif
  </div></div></div>
