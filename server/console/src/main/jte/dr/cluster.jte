@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.dr.*
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param ClusterPage model
!{var status = visit.status(); var sites = model.sites(); boolean admin = visit.rights().may(Permission.ADMINISTER) && sites.hasLeader();}
!{boolean moves = visit.rights().may(Permission.MOVE) && sites.hasLeader();}
@template.kit.page(visit = visit, title = "Cluster", content = @`
@template.dr.top(visit, model.headline(), "holdfast node list", model.problems())
@template.dr.sites(visit)
<section class="block" id="nodes" data-live aria-labelledby="nodes-title">
  <header><h2 id="nodes-title">Nodes</h2><span class="soft">as ${status.node()} sees them</span>@if(visit.rights().may(Permission.VIEW))<a href="/do/upgrade?back=/cluster">Plan an upgrade …</a>@endif</header>
  <table>
    <thead><tr><th>Node</th><th>Site</th><th>State</th><th class="p2">Last heard</th><th class="p2">Version</th>@if(admin)<th class="num"><span class="sr">Action</span></th>@endif</tr></thead>
    <tbody>@for(var member : model.members())
      <tr><td><b>${member.node()}</b><small class="p2">${member.address()}</small></td><td>${member.site()}</td>
        <td>@template.kit.badge(model.badgeTone(member), model.roleLabel(member))</td>
        <td class="p2">@if(member.lastContact() == null)not since ${status.node()} was started@elseif(member.reachable())now@else @template.kit.time(visit, member.lastContact())@endif</td>
        <td class="p2">${member.version()}</td>
        @if(admin)<td class="num">@if(!member.reachable())<a class="btn" href="${PageLinks.to("/do/node/enrol", "0", member.node(), "back", "/cluster")}">Replace ${member.node()} …</a>@endif</td>@endif</tr>
    @endfor</tbody>
  </table>
</section>
<section class="block" id="rules" data-live aria-labelledby="rules-title">
  <header><h2 id="rules-title">When a site is unreachable</h2></header>
  <dl class="kv">
    @if(!sites.hasOneSite())
      <dt>Taking over</dt>
      <dd>@if(status.autoFailover() == null)A person decides: two sites cannot tell a dead one from a broken WAN link. @if(admin)<a href="/do/site/add?0=witness&amp;back=/cluster">Add a witness …</a>@endif
        @else
          @if(sites.view().automatic())Automatically, when the witness has lost the active site, too${"protected-backups".equals(status.autoFailoverRequires()) ? ", and no backup would be lost" : ""}.@else A person decides, although there is a witness.@endif
          @if(moves)<a href="${PageLinks.to("/do/auto-failover", "0", sites.view().automatic() ? "off" : "on", "back", "/cluster")}">Switch automatic takeover ${sites.view().automatic() ? "off" : "on"} …</a>@endif
        @endif</dd>
      <dt>Changes</dt>
      <dd>${status.ackPolicy().equals("availability") ? "Continue, at one site only." : status.ackPolicyBinds() ? "Are refused unless both sites have them." : "Continue at one site for now. Once both are in sync, they need both again."}
        @if(admin)<a href="/do/ack-policy?back=/cluster">Choose …</a>@endif</dd>
    @endif
    <dt>Whom to call</dt>
    <dd>!{var contacts = java.util.stream.Stream.concat(sites.active().contacts().stream(), sites.passive().contacts().stream()).distinct().toList();}
      @for(var contact : contacts)
        <div class="gap">${contact.name()}, ${contact.phone()}
          @if(moves)<a href="${PageLinks.to("/do/contact/set", "0", contact.name(), "back", "/cluster")}">Change …</a> or <a href="${PageLinks.to("/do/contact/remove", "0", contact.name(), "back", "/cluster")}">remove …</a>@endif</div>
      @else Nobody yet.
      @endfor
      @if(moves)<a href="/do/contact/add?back=/cluster">Add a phone number …</a>@endif</dd>
  </dl>
  @if(admin)<p class="note space2">A machine was stolen: <a href="/do/node/revoke?back=/cluster">revoke its node …</a>@if(!sites.hasOneSite()) A site closes: <a href="/do/site/remove?back=/cluster">remove it …</a>@endif</p>@endif
</section>
`)
