@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.node.console.admin.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.web.page.PageText
@param ConsoleRequest visit
@param ReportPage model
!{var report = model.report(); var history = report == null ? null : report.recoveries(); var group = model.scope().group();}
@template.kit.page(visit = visit, title = "Tests and recoveries", content = @`
<div class="head">
  <div><a class="crumb noprint" href="${model.linkTo("/report")}">Report</a><h1>${model.recoveriesHeadline()}</h1>
    @if(report != null)<p>Tests and recoveries of ${visit.nodeInfo().cluster()}${group == null ? "" : ", group " + group}, ${AdminReportText.period(report)}. Made by ${visit.userName()} at node ${visit.nodeInfo().node()}.</p>@endif</div>
  <div class="row">@template.kit.cli(model.command())</div>
</div>
<form class="filters" action="/report/recoveries" aria-label="Report" data-shows>
  @template.admin.periods(model)
  @if(history != null)<span class="end row">@if(history.unknown() == null)<button class="btn" formaction="/report.csv" name="table" value="recoveries">@template.kit.i("download")CSV</button>
    @if(group == null)<button class="btn" formaction="/report.csv" name="table" value="rpo">@template.kit.i("download")CSV of RPO</button>@endif@endif
    <button class="btn" type="button" data-print data-shown>@template.kit.i("print")Print</button></span>@endif
</form>
@template.kit.error(model.error())
@if(report != null && history == null)<p>They concern the whole cluster, so they need the right to view all clients.</p>
@elseif(history != null)
  <div class="evidence">
  @if(history.unknown() != null)<div class="notice warn">@template.kit.i("unknown")<div><b>This page may be incomplete.</b> ${PageText.of(history.unknown())}.</div></div>@endif
  <section class="block" aria-label="Summary"><dl class="kv">
    <dt>Plan tests</dt><dd>${RecoveryText.tally(history, RecoveryEvent.Kind.TEST)}</dd>
    <dt>Rehearsals</dt><dd>${RecoveryText.tally(history, RecoveryEvent.Kind.REHEARSAL)}</dd>
    <dt>Failovers and recoveries</dt><dd>${RecoveryText.realEvents(history)}</dd>
    @if(group == null)<dt>RPO by day</dt><dd>${RecoveryText.rpoDays(history)}</dd>@endif
  </dl></section>
  @if(!history.rpoDays().isEmpty())
    <section class="block" aria-labelledby="h-rpo"><header><h2 id="h-rpo">Achieved RPO by day</h2><span class="soft">the most that a loss would have cost; the line is the target</span></header>
      @for(var chart : model.rpoCharts())
        <figure class="gap2"><figcaption><b>${chart.hasTarget() ? "RPO " : "Clients with "}${RecoveryText.target(chart.worst())}.</b> ${chart.summary()}</figcaption>
          <svg class="rpo" viewBox="${chart.length() - chart.width()} 0 ${chart.width()} ${RpoChart.HEIGHT}" preserveAspectRatio="none" role="img" aria-label="${chart.summary()}">
            <path class="${chart.hasTarget() ? "f-good" : "f-soft"}" d="${chart.bars(false)}"/><path class="f-bad" d="${chart.bars(true)}"/>
            @if(chart.hasTarget())<path class="target" d="M${chart.length()} ${RpoChart.HEIGHT / 2}h-${chart.width()}"/>@endif</svg>
          <div class="row apart note"><span>${chart.last().minusDays(chart.width() - 1).toString()}</span><span>${chart.last().toString()}</span></div>
        </figure>
      @endfor
      !{var misses = model.rpoMisses();}
      @if(!misses.isEmpty())
        <table><caption>${misses.size() < ReportPage.MAX_MISSES_LISTED ? "The days on which a target was missed" : "The last days on which a target was missed. The CSV of RPO has all."}</caption>
          <thead><tr><th>Day (UTC)</th><th>RPO</th><th class="num">Achieved</th><th class="num">Missed by</th><th>Worst client</th></tr></thead>
          <tbody>@for(var miss : misses)<tr><td>${miss.getKey()}</td><td>${RecoveryText.target(miss.getValue())}</td><td class="num">${RecoveryText.duration(miss.getValue().worstSeconds())}</td><td class="num">${miss.getValue().missed()} of ${miss.getValue().clients()}</td><td class="anywhere">${miss.getValue().worstClient()}</td></tr>@endfor</tbody></table>
      @endif
    </section>
  @endif
  @for(boolean trials : new boolean[] {false, true})
    !{var events = history.events().stream().filter(event -> RecoveryText.isTrial(event) == trials).toList();}
    @if(!events.isEmpty())
      <section class="block" aria-labelledby="h-${trials}"><header><h2 id="h-${trials}">${trials ? "Tests and rehearsals" : "Failovers, recoveries and moves"}</h2><span class="soft">newest first</span></header>
        <table class="events"><thead><tr><th>What</th><th>Result</th><th class="num">Data lost</th><th>RPO</th><th class="num">Took</th><th>RTO</th></tr></thead>
        @for(var event : events)
          !{var sources = RecoveryText.listedSources(history, event);}
          <tbody><tr><td><b>${RecoveryText.title(event)}</b><small><time datetime="${event.started().iso()}">${PageFormat.timestamp(event.started())}</time>${event.by().isEmpty() ? "" : ", by " + event.by()}</small></td>
            <td><span class="${ReportPage.tone(event.result())}">@if(event.result() != RecoveryEvent.Result.COMPLETE)@template.kit.tone(ReportPage.tone(event.result())) @endif${RecoveryText.result(event)}</span></td>
            <td class="num">${RecoveryText.loss(event)}</td>@template.admin.against(event.losses())<td class="num">${RecoveryText.duration(event.seconds())}</td>@template.admin.against(event.times())</tr>
          @for(var source : sources)
            <tr class="part"><td class="anywhere">${source.client()} <span class="mono">${source.source()}</span></td>
              <td>${RecoveryText.withoutMoment(source).orElseGet(() -> "as of " + PageFormat.timestamp(source.asOf()))}</td>
              <td class="num">${RecoveryText.time(source.lost())}</td>@template.admin.against(RecoveryText.listOf(source.lost()))<td class="num">${RecoveryText.time(source.took())}</td>@template.admin.against(RecoveryText.listOf(source.took()))</tr>
          @endfor
          @for(var note : RecoveryText.notes(event, sources.size()))<tr class="part"><td colspan="6">${note}</td></tr>@endfor
          @for(var finding : event.findings().subList(0, Math.min(event.findings().size(), trials ? 1 : 5)))<tr class="part"><td colspan="6" class="anywhere">${PageText.of(finding)}</td></tr>@endfor
          </tbody>
        @endfor</table>
      </section>
    @endif
  @endfor
  @if(history.events().isEmpty() && history.unknown() == null)<p class="gap">Nothing was tested or recovered in this period. <a class="noprint" href="/plans">Test a plan</a></p>@endif
  <p class="note">Data lost runs from the moment of the data to the last contact with a lost site, or else to the start. A source's time runs until its step had ended, and for a move from the first stop. Targets are those that were in force at the time.</p>
  </div>
@endif
`)
