@import io.holdfast.node.console.*
@import io.holdfast.web.model.SiteStatusSummary
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.dr.*
@import io.holdfast.node.api.*
@param ConsoleRequest visit
@param StandingView.Side side
!{var sites = visit.sites();}
<section class="site ${SiteStatusSummary.isSilent(side) && !sites.isRestarting(side) ? "lost" : sites.statusLabel(side).equals("active") ? "active" : ""}" aria-label="Site ${SiteStatusSummary.name(side)}">
  <h2>${side.site()} @template.kit.badge(sites.statusClass(side), sites.statusLabel(side))</h2>
  <dl class="kv">
    <dt>Nodes</dt>
    <dd>@for(var node : side.nodes())<div>
      @if(node.role() == null)${node.id()} ${sites.isRestarting(side) ? "starts as the standby" : "does not answer"}
      @elseif(node.id().equals(sites.view().node()))${node.id()}${node.leader() ? ", leader" : ""} <span class="tag">you are here</span>
      @else<a href="${SiteStatusSummary.consoleUrl(node.address(), visit.httpRequest().getPath())}">${node.id()}</a>${node.leader() ? ", leader" : ""}@endif
    </div>@endfor</dd>
    @if(!SiteStatusSummary.isSilent(side))
      @for(var store : visit.status().stores())
        @if(store.site().equals(side.site()))<dt>Storage</dt><dd>${store.endpoint()}, @if(store.reachable())${Sizes.of(store.packBytes())}@else<span class="bad">no answer</span>@endif</dd>@endif
      @endfor
      @for(var catalog : visit.status().catalogs())
        @if(catalog.site().equals(side.site()))<dt>Catalog</dt><dd>${catalog.name()}, @if(catalog.reachable())${PageFormat.count(catalog.pieces(), "backup")}@else<span class="bad">no answer</span>@endif</dd>@endif
      @endfor
    @elseif(side.equals(sites.passive()) && !sites.isRestarting(side))
      <dt>If it returns</dt><dd>it catches up as the standby</dd>
    @endif
    @for(var contact : side.contacts())<dt>Call</dt><dd>${contact.name()}, <a href="${TakeoverPage.phoneLink(contact)}">${contact.phone()}</a></dd>@endfor
  </dl>
</section>
