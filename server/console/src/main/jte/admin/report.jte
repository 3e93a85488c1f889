@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.node.console.admin.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@param ConsoleRequest visit
@param ReportPage model
!{var report = model.report(); var group = model.scope().group();}
!{gg.jte.Content heads = @`<th class="num">Success rate</th><th class="num p2">Successful</th><th class="num p2">Failed</th><th class="num p2">Missed</th><th class="num p2">Uploaded</th>`;}
@template.kit.page(visit = visit, title = "Report", content = @`
<div class="head">
  <div><h1>${report == null ? "There is no report to show" : AdminReportText.headline(report)}</h1>
    @if(report != null)<p>${PageFormat.count(report.clients().size(), "client")} of ${group == null ? visit.nodeInfo().cluster() : "group " + group}, ${AdminReportText.period(report)}.</p>@endif</div>
  <div class="row">@template.kit.cli(model.command())</div>
</div>
<form class="filters" action="/report" aria-label="Report" data-shows>
  @template.admin.periods(model)
  @if(report != null)<span class="end row">@if(CommandRunner.canRun(visit, "alert set"))<a class="btn quiet" href="/alerts#alerts">@template.kit.i("mail")Get it by mail</a>@endif
    <button class="btn" formaction="/report.csv">@template.kit.i("download")CSV</button><button class="btn" type="button" data-print data-shown>@template.kit.i("print")Print</button></span>@endif
</form>
@template.kit.error(model.error())
@if(report != null && report.clients().isEmpty())
  <div class="empty">@template.kit.i("chart")<h2>No client to report on</h2><p>The report shows success rates, failed and missed backups, restore tests and growth.</p>@if(group == null && CommandRunner.canRun(visit, "client add"))<a class="btn" href="/start/client">Add a client</a>@endif</div>
@elseif(report != null)
  !{var total = report.total(); var cluster = report.cluster(); var planTests = report.planTests(); var parts = model.outcomesByPeriod(); var rows = ListSlice.of(report.clients(), visit.field("from")); long targets = report.count(c -> c.rpo() != null);}
  @if(!report.problems().isEmpty())<div class="notice warn gap2">@template.kit.i("warn")<div><b>${PageFormat.count(report.problems().size(), "problem")} ${report.problems().size() == 1 ? "is" : "are"} open now.</b></div><a class="btn" href="/alerts">Look</a></div>@endif
  <div class="figures block">
    <div><span class="label">Success</span><b>${total.percent()}</b><span class="soft">${AdminReportText.losses(total)}; ${PageFormat.count(total.atBoth())} at both sites</span></div>
    <div><span class="label">RPO met now</span>@if(targets == 0)<b>-</b><span class="soft">no client has a target</span>@else<b>${PageFormat.count(targets - report.count(AdminReport.Client::missesRpo))} <small>of ${PageFormat.count(targets)}</small></b><span class="soft">clients with a target</span>@endif</div>
    <div><span class="label">Uploaded</span><b>${Sizes.of(total.storedBytes())}</b><span class="soft">after deduplication and compression</span></div>
    @if(cluster != null)<div><span class="label">Dedup ratio</span><b>${AdminReportText.ratio(cluster)}</b><span class="soft">${AdminReportText.savings(cluster)}</span></div>@endif
  </div>
  <section class="block" id="clients" aria-labelledby="h-clients"><header><h2 id="h-clients">By client</h2><span class="soft">worst first</span></header>
    <table><thead><tr><th>Client</th>${heads}<th class="p2">RPO</th><th class="p3">Restore test</th></tr></thead><tbody>
      @for(var client : rows.rows())
        !{var findings = AdminReportText.findings(client);}
        <tr><td class="anywhere"><a href="${PageLinks.clientPage(client.name())}">${client.name()}</a>@if(client.mark() != null) @template.kit.badge("bad", client.mark().word())@endif
            @if(!findings.isEmpty())<small>${String.join("; ", findings)}</small>@endif</td>
          @template.admin.outcomes(client.outcomes())
          <td class="p2">@if(client.rpo() == null)<span class="soft">no target</span>@elseif(client.missesRpo())<span class="bad">@template.kit.i("cross") ${client.rpo()}, not met</span>@else${client.rpo()}, met@endif</td>
          <td class="p3">@if(planTests.containsKey(client.name()))<div>by a plan, ${PageFormat.date(planTests.get(client.name()))}</div>@endif
            @if(client.tested() == null)@if(!planTests.containsKey(client.name()))<span class="soft">none</span>@endif@else${client.certification() == OwnerApi.Certification.UNKNOWN ? "expired" : client.certification().words()}, ${PageFormat.date(client.tested())}@endif</td></tr>
      @endfor
    </tbody></table>
    @if(rows.rows().size() < rows.total())<div class="row space"><span class="soft">${PageFormat.count(rows.offset() + 1L)} to ${PageFormat.count(rows.nextOffset())} of ${PageFormat.count(rows.total())}. The CSV has all.</span>
      @if(rows.nextOffset() < rows.total())<a class="btn" href="${model.linkTo("/report")}&amp;from=${rows.nextOffset()}#clients">More clients</a>@endif</div>@endif
  </section>
  <section class="block" aria-labelledby="h-tests"><header><h2 id="h-tests">Restore tests</h2>@if(report.recoveries() != null)<a class="noprint" href="${model.linkTo("/report/recoveries")}">Tests and recoveries, against RPO and RTO</a>@endif</header>
    <dl class="kv"><dt>Clients</dt><dd>${AdminReportText.restoreTests(report)}</dd>
      @if(report.recoveries() != null)<dt>Plan tests</dt><dd>${RecoveryText.tally(report.recoveries(), RecoveryEvent.Kind.TEST)}</dd>
        <dt>Failovers and recoveries</dt><dd>${RecoveryText.realEvents(report.recoveries())}</dd>@endif
      @if(cluster != null)<dt>Rehearsals</dt><dd>@if(cluster.rehearsals().isEmpty())none yet@endif
        @for(var rehearsal : cluster.rehearsals())<div><a class="${rehearsal.verdict() == RehearsalView.Verdict.FAILED ? "bad" : null}" href="/dr/rehearsals/${rehearsal.id().toString()}">${AdminReportText.rehearsal(rehearsal)}</a></div>@endfor</dd>@endif</dl>
  </section>
  @if(cluster != null)
    <section class="block" aria-labelledby="h-growth"><header><h2 id="h-growth">Growth</h2></header>
      <table><thead><tr><th>Store</th><th class="num">Used</th><th class="num p2">Free</th><th>Forecast</th></tr></thead><tbody>
        @for(var store : cluster.stores())<tr><td>${store.site()} <span class="soft p2">${store.endpoint()}</span></td><td class="num">${store.usedBytes() < 0 ? "unknown" : Sizes.of(store.usedBytes())}</td><td class="num p2">${store.freeBytes() < 0 ? "unknown" : Sizes.of(store.freeBytes())}</td><td>${store.sentence()}</td></tr>@endfor
      </tbody></table>
    </section>
    @if(!cluster.vaults().isEmpty())
      <section class="block" aria-labelledby="h-vaults"><header><h2 id="h-vaults">Vaults</h2></header>
        <table><thead><tr><th>Vault</th><th>State</th></tr></thead><tbody>
          @for(var vault : cluster.vaults())<tr><td>${vault.name()}</td><td>${AdminReportText.vault(report, vault)}</td></tr>@endfor
        </tbody></table>
      </section>
    @endif
  @endif
  @if(parts.size() > 1)
    <section class="block" aria-labelledby="h-parts"><header><h2 id="h-parts">By ${model.isGroupedByMonth() ? "month" : "day"}</h2><span class="soft">UTC</span></header>
      <table><thead><tr><th>${model.isGroupedByMonth() ? "Month" : "Day"}</th>${heads}</tr></thead>
        <tbody>@for(var part : parts.entrySet())<tr><td>${part.getKey()}</td>@template.admin.outcomes(part.getValue())</tr>@endfor</tbody></table>
    </section>
  @endif
@endif
`)
