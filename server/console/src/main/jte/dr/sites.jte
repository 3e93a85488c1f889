@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
!{var sites = visit.sites(); int behind = sites.view().backupsAtRisk();}
<div class="sites gap2" id="sites" data-live>
  @template.dr.site(visit, sites.isDrActive() ? sites.passive() : sites.active())
  <div class="lanes">
    @if(sites.areBothReachable() && sites.hasLeader())
      !{gg.jte.Content arrow = @`<svg viewBox="0 0 160 12" aria-hidden="true"><line x1="0" y1="6" x2="158" y2="6"/><polyline points="153,1.5 158.5,6 153,10.5"/></svg>`;}
      <div class="lane ${sites.isDrActive() ? "back" : ""}">record${arrow}${sites.inSync() ? "in sync" : "catching up"}</div>
      <div class="lane ${sites.isDrActive() ? "back" : ""}">backups${arrow}${behind > 0 ? PageFormat.count(behind) + " not at both sites" : sites.inSync() ? "none pending" : "catching up"}</div>
    @else
      <div class="lane cut"><svg viewBox="0 0 160 12" aria-hidden="true"><line x1="0" y1="6" x2="160" y2="6"/></svg>
        @if(sites.hasOneSite())no copy@elseif(sites.areBothReachable())no leader@elseif(sites.isRestarting(sites.passive()))connecting@else no contact<br>for ${sites.outageDuration(sites.otherSite())}@endif</div>
    @endif
  </div>
  @if(sites.hasOneSite())
    <section class="site" aria-label="Site DR"><h2>dr @template.kit.badge("warn", "not there yet")</h2>
      <p>One machine in another place is enough.</p>
      @if(visit.rights().may(Permission.ADMINISTER))<p><a class="btn primary" href="/do/site/add?0=dr&amp;back=/dr">@template.kit.i("plus")Add the DR site …</a></p>@endif
    </section>
  @else
    @template.dr.site(visit, sites.isDrActive() ? sites.active() : sites.passive())
  @endif
</div>
