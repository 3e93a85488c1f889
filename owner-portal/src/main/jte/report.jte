@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.portal.*
@param Stay stay
@param EvidencePages.Report model
!{var total = model.history().total(); var days = model.history().days();}
@template.page(stay = stay, title = "Report", at = "report", content = @`
  <form class="filters" action="/report" aria-label="Report">
    <select class="auto" name="system" aria-label="Systems"><option value="">All my systems</option>
      @for(var system : model.systems())<option value="${system.id().toString()}" selected="${system.id().toString().equals(model.chosen())}">${system.name()}</option>@endfor</select>
    <select class="auto" name="days" aria-label="Period">
      @for(int period : EvidencePages.PERIODS)<option value="${period}" selected="${period == model.days()}">${period > 365 ? "5 years, of one system" : period + " days"}</option>@endfor</select>
    <button class="btn">Show</button>
    <span class="end row"><a class="btn" href="${Links.to("/report.csv", "system", model.chosen(), "days", model.days())}">@template.kit.i("download")CSV</a>
      <button class="btn primary" type="button" data-print>@template.kit.i("print")Print or save as PDF</button></span>
  </form>
  <article class="card report">
    <header class="head"><div><h1>Backups of ${model.shown().size() == 1 ? model.shown().getFirst().name() : Words.count(model.shown().size(), "system")}, last ${model.days()} days</h1>
      <p>@if(!days.isEmpty())${days.getFirst().date()} to ${days.getLast().date()}, in days of UTC. @endif For ${stay.self().name()}.</p></div></header>
    <div class="figures block">
      <div><span class="label">Good backups</span><b>${total.percent()}</b><span class="soft">${Words.count(total.good())} of ${Words.count(total.due())}</span></div>
      <div><span class="label">Failed or missed</span><b>${Words.count(total.failed() + total.missed())}</b><span class="soft">${Words.count(total.cancelled())} cancelled</span></div>
      <div><span class="label">At two sites</span><b>${Words.count(total.atBoth())}</b><span class="soft">of ${Words.count(total.good())} good</span></div>
      <div><span class="label">Newly stored</span><b>${Sizes.of(total.storedBytes())}</b><span class="soft">without what was there</span></div>
    </div>
    @if(!model.shown().isEmpty())
      <section class="block" aria-labelledby="h-days"><header><h2 id="h-days">Every day</h2><span class="soft">tall: at two sites; medium: at one; short: failed; hollow: missed</span></header>
        @for(var system : model.shown())<div><b>${system.name()}</b>@template.backups.strip(model.historyOf(system).strip())</div>@endfor
      </section>
      <section class="block" aria-labelledby="h-systems"><header><h2 id="h-systems">By system</h2></header>
        <table>
          <thead><tr><th>System</th><th class="num p2">Backups</th><th class="num">Good</th><th class="num p2">Data</th><th class="num p2">Restore takes</th><th>Verdict</th></tr></thead>
          <tbody>
            @for(var system : model.shown())
              !{var history = model.historyOf(system);}
              <tr><td><a href="/systems/${system.id().toString()}"><b>${system.name()}</b></a></td><td class="num p2">${Words.count(history.total().due())}</td><td class="num">${history.total().percent()}</td>
                <td class="num p2">${Sizes.of(history.sizeBytes())}</td><td class="num p2">${history.restore() == null ? "unknown" : Words.span(history.restore().seconds())}</td><td>${new Standing(system, stay.now()).word()}</td></tr>
            @endfor
          </tbody>
        </table>
      </section>
    @endif
    @if(!model.verdicts().isEmpty())
      <section class="block" aria-labelledby="h-tests"><header><h2 id="h-tests">${model.chosen().isEmpty() ? "The last restore test of each" : "Restore tests"}</h2></header>@template.verdicts(model.verdicts())</section>
    @endif
    <footer class="note block">Made at ${Words.exact(Moment.of(stay.now().toEpochMilli() * 1000))} from the cluster's history.</footer>
  </article>
`)
