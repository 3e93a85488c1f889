@import io.holdfast.node.api.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.portal.*
@param PortalRequest stay
@param BackupReport model
!{var total = model.total(); var rated = total.ratedOutcomes(); var lines = model.lines(); var parts = model.statsByPeriod();}
!{gg.jte.Content heads = @`<th class="num p2">Backups</th><th class="num">Successful</th><th class="num p2">Uploaded</th><th class="num p2">Backup takes</th><th class="num p2">Restores</th><th class="num">Restore takes</th>`;}
@template.page(stay = stay, title = "Report", at = "report", content = @`
  <form class="filters" action="/report" aria-label="Report" data-shows>
    <select class="auto" name="system" aria-label="Systems"><option value="">All my systems</option>
      @for(var system : model.systems())<option value="${system.id().toString()}" selected="${system.id().toString().equals(model.selectedId())}">${system.name()}</option>@endfor</select>
    <select class="auto" name="days" aria-label="Period">
      @for(int period : BackupReport.PERIOD_CHOICES_DAYS)<option value="${period}" selected="${period == model.days()}">Last ${BackupReport.periodLabel(period)}</option>@endfor</select>
    <button class="btn">Show</button>
    <span class="end row"><button class="btn" formaction="/report.csv">@template.kit.i("download")CSV</button>
      <button class="btn primary" type="button" data-print data-shown>@template.kit.i("print")Print or save as PDF</button></span>
  </form>
  <article class="card report">
    <header class="head"><div><h1>Backups of ${lines.size() == 1 ? lines.getFirst().system().name() : PageFormat.count(lines.size(), "system")}, last ${BackupReport.periodLabel(model.days())}</h1>
      <p>${stay.formatDay(model.firstDay())} to ${stay.formatDay(model.lastDay())}, UTC. For ${stay.user().name()}.</p></div></header>
    @if(!model.complete())<p class="notice warn">@template.kit.i("warn")<span><b>These numbers are not complete.</b> The portal is still fetching jobs from the backup cluster.</span></p>@endif
    @if(rated.due() > 0)<p class="sentence">Of <b>${PageFormat.count(rated.due(), "backup")}</b>, <b>${rated.percent()}</b> were successful.@if(total.restoresFailed() > 0) <b>${PageFormat.count(total.restoresFailed(), "restore")}</b> failed.@elseif(total.restores() > 0) Every restore worked.@endif</p>@endif
    <div class="figures block space2">
      <div><span class="label">Successful backups</span><b>${rated.percent()}</b><span class="soft">${PageFormat.count(total.failed())} failed, ${PageFormat.count(total.missed())} missed@if(total.cancelled() > 0); ${PageFormat.count(total.cancelled())} cancelled are not counted@endif</span></div>
      <div><span class="label">At two sites</span><b>${PageFormat.count(total.atBoth())}</b><span class="soft">of ${PageFormat.count(total.good())} successful</span></div>
      <div><span class="label">Restores</span><b>${PageFormat.count(total.restores())} <small>of ${PageFormat.count(total.restores() + total.restoresFailed())}</small></b><span class="soft">${Sizes.of(total.restoredBytes())}, tests among them</span></div>
      <div><span class="label">Uploaded</span><b>${Sizes.of(total.storedBytes())}</b><span class="soft">after deduplication</span></div>
    </div>
    @if(!lines.isEmpty() && !lines.getFirst().strip().isEmpty())
      <section class="block" aria-labelledby="h-days"><header><h2 id="h-days">Every day</h2><span class="soft">tall: at two sites; medium: at one; short: failed; hollow: missed</span></header>
        @for(var line : lines)<div><b>${line.system().name()}</b>@template.backups.strip(line.strip())</div>@endfor
      </section>
    @endif
    @if(!lines.isEmpty())
      <section class="block" aria-labelledby="h-systems"><header><h2 id="h-systems">By system</h2><span class="soft">times are averages</span></header>
        <table>
          <thead><tr><th>System</th><th class="num p3">Data</th>${heads}<th class="p2">Verdict</th></tr></thead>
          <tbody>
            @for(var line : lines)
              <tr><td><a href="/systems/${line.system().id().toString()}"><b>${line.system().name()}</b></a></td><td class="num p3">${Sizes.of(line.sum().largestBytes())}</td>@template.sums(line.sum())<td class="p2">${stay.certification(line.system()).badgeText()}</td></tr>
            @endfor
          </tbody>
        </table>
      </section>
    @endif
    @if(parts.size() > 1)
      <section class="block" aria-labelledby="h-parts"><header><h2 id="h-parts">By ${model.isGroupedByYear() ? "year" : "month"}</h2></header>
        <table>
          <thead><tr><th>${model.isGroupedByYear() ? "Year" : "Month"}</th>${heads}</tr></thead>
          <tbody>@for(var part : parts.entrySet())<tr><td>${part.getKey()}</td>@template.sums(part.getValue())</tr>@endfor</tbody>
        </table>
      </section>
    @endif
    @if(!model.verdicts().isEmpty())
      <section class="block" aria-labelledby="h-tests"><header><h2 id="h-tests">${model.selectedId().isEmpty() ? "The last restore test of each" : "Restore tests"}</h2></header>@template.verdicts(stay, model.verdicts())</section>
    @endif
    <footer class="note block">Made at ${PageFormat.timestamp(Moment.of(stay.now().toEpochMilli() * 1000))} from this portal's statistics. Each verdict also appears in the cluster's audit log.</footer>
  </article>
`)
