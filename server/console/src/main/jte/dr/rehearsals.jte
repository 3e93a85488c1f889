@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.model.SiteStatusSummary
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.dr.*
@import io.holdfast.node.api.*
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param DrPage model
!{var sites = model.sites(); var outlook = model.outlook().value(); var run = model.rehearsal().orElse(null); boolean runs = run != null && run.running();}
<section class="block" aria-labelledby="reh">
  <header><h2 id="reh">Rehearsals</h2><span class="soft">a takeover in a sandbox at ${SiteStatusSummary.name(sites.passive())}, while backups continue</span>
    @if(visit.rights().may(Permission.MOVE) && sites.phase() == SiteStatusSummary.Phase.IN_SYNC && !model.isBusy())
      <form class="row" method="post" action="/dr/rehearse">@template.kit.csrf(visit)@template.kit.cli("holdfast rehearse")<button class="btn">@template.kit.i("play")Rehearse now</button></form>
    @endif</header>
  @if(runs)<div class="notice" role="status">@template.kit.i("clock")<div>A rehearsal has been running since ${PageFormat.timeOfDay(PageFormat.toInstant(run.startedAt()))}. It may take minutes, and continues if you leave.</div></div>
  @elseif(run != null)
    @template.kit.error(run.error())
    @if(run.result() != null && run.result().notStored() != null)<pre class="log gap" tabindex="0">${RehearsalText.of(run.result())}</pre>@endif
  @endif
  @template.dr.unknown(model.outlook())
  @if(outlook != null)
    @if(outlook.rehearsals().isEmpty())@if(!runs)<p>Never rehearsed. A rehearsal shows how long a takeover takes, and whether restores work.</p>@endif
    @else
      <table>
        <thead><tr><th>When</th><th>Result</th><th class="num p2">Writable</th><th class="num">First byte restored</th><th class="num p2">First critical backup</th><th class="p3">Samples</th></tr></thead>
        <tbody>@for(var one : outlook.rehearsals())
          <tr><td class="nowrap"><a href="/dr/rehearsals/${one.id().toString()}">@if(one.started() == null)unknown@else@template.kit.time(visit, one.started())@endif</a></td>
            <td>@if(one.verdict() == RehearsalView.Verdict.PASSED)@template.kit.badge("good", "passed")
              @elseif(one.verdict() == RehearsalView.Verdict.GAPS)@template.kit.badge("warn", "passed, " + PageFormat.count(one.gaps(), "gap"))
              @else @template.kit.badge("bad", "failed")@endif</td>
            <td class="num p2">${FailoverChecklists.formatMillis(one.rto().writable())}</td><td class="num">${FailoverChecklists.formatMillis(one.rto().firstByte())}</td>
            <td class="num p2">${FailoverChecklists.formatMillis(one.rto().firstCritical())}</td><td class="p3">${one.finding()}</td></tr>
        @endfor</tbody>
      </table>
    @endif
    <p class="note space">
      @if(!outlook.rehearsalTimes().isEmpty())<a href="/policies">Scheduled</a>: <code>${String.join(", ", outlook.rehearsalTimes())}</code>.
      @else None is scheduled. @if(visit.rights().may(Permission.PLAN))<a href="${PageLinks.to("/do/rehearse/schedule", "0", "rehearsal", "cron", "0 4 * * 0", "back", "/dr")}">Rehearse every Sunday …</a>@endif@endif
      @if(outlook.rehearsals().size() == OutlookView.MOST_REHEARSALS)<a href="/do/rehearse/list">All reports</a>@endif</p>
  @endif
</section>
