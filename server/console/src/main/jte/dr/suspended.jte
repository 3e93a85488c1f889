@import io.holdfast.node.console.*
@import io.holdfast.standard.Permission
@import io.holdfast.web.page.PageFormat
@import io.holdfast.web.page.PageLinks
@param ConsoleRequest visit
!{var view = visit.sites().view();}
@if(view.ownAddresses() > 0)
  <p class="space">Backups continue for ${PageFormat.count(view.ownAddresses(), "client")} whose own agent answers DR. There is nothing to do for ${view.ownAddresses() == 1 ? "it" : "them"}.</p>
@endif
@if(view.waiting() > 0)
  !{var named = io.holdfast.node.console.dr.DrPage.suspendedClients(visit.status());}
  <div class="notice warn space">@template.kit.i("warn")<div>@if(view.backedUp() == 0)<b>No client is backed up now.</b> @endif
    Suspended, without a stand-in: ${PageFormat.count(view.waiting(), "client")}. Unless its group forbids it, a client resumes when its own agent answers DR.</div></div>
  <table class="space" aria-label="Suspended clients"><tbody>
    @for(var client : named)
      <tr><td><a href="${PageLinks.clientPage(client.name())}">${client.name()}</a>@if(client.category().equals("critical")) <span class="tag">critical</span>@endif</td>
        <td><div class="row">
          @if(visit.rights().may(Permission.ADMINISTER))<a class="btn" href="${PageLinks.clientPage(client.name()) + "/stand-in"}">Add a stand-in</a>@endif
          @if(visit.rights().maySomewhere(Permission.RESTORE))<a class="btn" href="${PageLinks.to("/restore", "client", client.name())}">Restore onto another machine</a>@endif
        </div></td></tr>
    @endfor
  </tbody></table>
  @if(named.size() < view.waiting())<p class="space"><a href="/clients">See all clients</a></p>@endif
@endif
