@import io.holdfast.node.console.*
@import io.holdfast.web.model.SiteStatusSummary
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.dr.*
@import io.holdfast.web.model.SiteStatusSummary.Phase
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param DrPage model
!{var sites = model.sites(); var phase = sites.phase(); var outlook = model.outlook().value(); boolean may = visit.rights().may(Permission.MOVE);}
!{boolean form = may && phase == Phase.IN_SYNC && (sites.isDrActive() || model.asksForSwitchover(visit.field("show")));}
<section class="block" aria-labelledby="next">
  <header><h2 id="next">${!sites.hasLeader() ? "Continue" : !sites.isDrActive() ? "Move to DR" : "Fail back to the local site"}</h2></header>
  @template.kit.error(model.switchoverError())
  @if(form)
    <form class="confirm" method="post" action="/dr/switchover">
      <p>${SiteStatusSummary.capitalizedName(sites.passive())} becomes active, and nothing is lost. Running jobs get 60 s to end; a longer backup continues afterwards, a longer restore has to be started again.</p>
      @if(sites.isDrActive())
        @if(sites.view().backedUp() > sites.view().ownAddresses())<p><b>This moves no files.@if(!model.way().away().isEmpty() || model.way().places().error() != null) To bring applications home with their data, <a href="/plans?kind=home">move their plans</a>, which switches over too.@endif</b> If people work on stand-ins outside a plan, first stop them, and <a href="/clients">back them up</a> a last time.</p>@endif
        @if(sites.view().waiting() > 0)<p>Backups resume for ${PageFormat.count(sites.view().waiting(), "client")}.</p>@endif
      @elseif(outlook != null && outlook.othersWaiting() + outlook.criticalWaiting().size() > 0)
        <p class="warn">Without a stand-in, and backed up only if DR can reach them: ${PageFormat.count(outlook.othersWaiting() + outlook.criticalWaiting().size(), "client")}.</p>
      @endif
      @for(var check : model.readinessChecks())@if(check.tone().equals("bad"))<p class="bad">${check.text()}. ${check.detail()}</p>@endif@endfor
      @template.dr.confirm(visit, sites.view().name(), "Switch over to " + SiteStatusSummary.name(sites.passive()), "holdfast switchover --to " + sites.passive().site())
      @if(!sites.isDrActive())<a href="/dr">Stay at local</a>@endif
    </form>
  @elseif(!sites.hasLeader())
    @if(!sites.view().hasRecord())<p>This node has no cluster state yet. A new cluster begins when both sites have started.</p>
    @elseif(sites.areBothReachable())<p>If the nodes of ${SiteStatusSummary.name(sites.active())} cannot be brought back, ${SiteStatusSummary.name(sites.passive())} can take over by force:</p>@template.dr.consoles(sites.passive(), "/takeover")
    @else<p>If ${SiteStatusSummary.name(sites.otherSite())} is lost, ${SiteStatusSummary.name(sites.thisSite())} can continue alone.</p>
      <p class="space"><a class="btn primary" href="/takeover">${may ? "Take over at " + SiteStatusSummary.name(sites.thisSite()) + " …" : "See what that takes"}</a></p>@endif
  @elseif(sites.isDrActive())
    <p>All is ready. A DR operator or an administrator can start it here.</p>
  @else
    <div class="stack">
      <div><p><b>Planned, both sites healthy.</b> Loses nothing.@if(phase != Phase.IN_SYNC) ${phase == Phase.AWAITING_SIGN_OFF ? "Not before the report is signed." : "Not before DR is in sync."}@endif</p>
        @if(may && phase == Phase.IN_SYNC)<p class="space row">@if(!model.way().plans().isEmpty())<a class="btn" href="/plans?kind=away">@template.kit.i("play")Move a plan to DR …</a>@endif<a class="btn" href="/dr?show=move#word">@template.kit.i("dr")Switch over to DR …</a></p>@endif</div>
      <div><p><b>If local is lost:</b> @if(sites.view().automatic())DR takes over automatically, if the <a href="/cluster">witness</a> answers. If not, open@else Open@endif the console of a DR node: it shows one page and one button. Try it now, and bookmark it.</p>
        @template.dr.consoles(sites.passive(), "/takeover")
        @if(sites.active().contacts().isEmpty())<p class="space">That page does not know whom to call at local.
          @if(may)<a href="/do/contact/add?site=local&amp;back=/dr">Add a phone number …</a>@endif</p>@endif</div>
    </div>
  @endif
  @if(!model.way().isOpen())@template.dr.gone(visit)@endif
</section>
