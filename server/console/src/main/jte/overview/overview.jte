@import io.holdfast.web.page.PageText
@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.overview.OverviewPage
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param OverviewPage model
@template.kit.page(visit = visit, title = "Overview", content = @`
<div class="head">
  <div id="head" data-live><h1>${model.title()}</h1><p>${model.subtitle()}</p></div>
  <div class="row">
    @template.kit.cli("holdfast status")
    @if(visit.rights().maySomewhere(Permission.RESTORE))<a class="btn" href="/restore">@template.kit.i("restore")Restore</a>@endif
    @if(visit.rights().maySomewhere(Permission.BACK_UP))<a class="btn primary" href="/do/backup?back=/">@template.kit.i("play")Back up now…</a>@endif
  </div>
</div>
<div id="figures" data-live>
  @template.dr.onward(io.holdfast.node.console.dr.WayHome.of(visit))
  @for(var why : model.errors())<p class="notice warn">@template.kit.i("unknown")<span>A part of this page is missing. ${PageText.of(why)}</span></p>@endfor
  <div class="figures block">
    @for(var figure : model.figures())
      <a href="${figure.link()}"><span class="label">${figure.label()}</span><b>${figure.value()} <small>${figure.unit()}</small></b><span class="${figure.tone()}">@if(!figure.tone().equals("soft"))@template.kit.tone(figure.tone())@endif ${figure.note()}</span></a>
    @endfor
  </div>
</div>
<div class="cols wide">
  <section class="block" id="needs" data-live aria-label="Needs attention">
    <header><h2>Needs attention</h2><a href="/alerts">${PageFormat.count(model.status().needs().size())} open</a></header>
    @if(model.topProblems().isEmpty() && model.notes().isEmpty())<p class="soft">@template.kit.i("check") Nothing.</p>@endif
    <ul class="steps asks">
      @for(var problem : model.topProblems())
        !{var need = problem.item(); boolean isOpen = need.isOpenTo(visit.rights());}
        <li><span class="${problem.critical() ? "bad" : "warn"}">@template.kit.i("warn")</span><div>@if(isOpen)<a href="${need.page()}">${need.text()}.</a>@else${need.text()}.@endif@if(problem.similarCount() > 0) <a href="/alerts">And ${PageFormat.count(problem.similarCount())} more of this kind.</a>@endif</div>@if(isOpen)<a class="btn" href="${need.page()}">${need.button()}</a>@endif</li>
      @endfor
      @template.kit.notes(visit, model.notes())
      </ul>
  </section>
  <section class="block" id="outcomes" data-live aria-label="Backups">
    <header><h2>Backups</h2></header>
    @if(model.periods().isEmpty())
      <p class="warn">@template.kit.i("unknown") Unknown. ${model.history().map(HistoryView::unknown).orElse("")}</p>
    @else
      <table class="grid">
        <thead><tr><th>Last</th><th class="num">Successful</th><th class="num">At one site</th><th class="num">Failed</th><th class="num">Missed</th></tr></thead>
        <tbody>
          @for(var period : model.periods())
            !{var sum = period.outcomes();}
            <tr><td>${period.name()}</td>
              <td class="num"><a href="/jobs?days=${period.days()}">${PageFormat.count(sum.good())}</a></td>
              @template.overview.count(sum.good() - sum.atBoth(), "warn", "/jobs?outcome=one-site&days=" + period.days())
              @template.overview.count(sum.failed(), "bad", "/jobs?outcome=failed&days=" + period.days())
              @template.overview.count(sum.missed(), "bad", "/clients")
            </tr>
          @endfor
        </tbody>
      </table>
    @endif
  </section>
  <section class="block" id="running" data-live aria-label="Running now">
    <header><h2>Running now</h2><a href="/jobs">All jobs</a></header>
    @if(model.runningJobs().isEmpty())
      <p class="soft">${model.status().openJobs() == 0 ? "No jobs are running." : PageFormat.count(model.status().openJobs(), "job") + " open."}</p>
    @else
      <table>
        <thead class="sr"><tr><th>Job</th><th>Task</th><th>So far</th></tr></thead>
        <tbody>
          @for(var job : model.runningJobs())
            <tr data-href="/jobs/${job.id().toString()}">
              <td><a href="/jobs/${job.id().toString()}">${job.clientName()}</a><small class="soft">${job.level()} ${job.kind()}</small></td>
              <td class="grow">@template.kit.badge("live", "for " + PageFormat.duration(job.progress().seconds())) <span class="soft">${job.progress().phase()}</span></td>
              <td class="num">${Sizes.of(job.progress().bytesRead())}<small class="soft">${PageFormat.count(job.progress().files(), "file")}</small></td>
            </tr>
          @endfor
        </tbody>
      </table>
      @if(model.status().openJobs() > model.runningJobs().size())<a href="/jobs?outcome=running">and ${model.status().openJobs() - model.runningJobs().size()} more</a>@endif
    @endif
    @if(model.status().waiting() != null)
      @for(var some : model.status().waiting())<p class="soft">${some.line()}.</p>@endfor
    @endif
  </section>
  <section class="block" id="space" data-live aria-label="Storage" hidden="${model.stores().isEmpty()}">
    <header><h2>Storage</h2>@if(visit.rights().may(Permission.VIEW))<a href="/storage">What is kept</a>@endif</header>
    <div class="stack">
      @for(var store : model.stores())
        !{long all = store.usedBytes() + store.freeBytes();}
        <div>
          @if(store.usedBytes() < 0 || store.freeBytes() < 0)
            <div class="row apart"><b>${store.site()}</b><span class="bad">@template.kit.i("cross") unreachable</span></div>
          @else
            <div class="row apart"><b>${store.site()}</b><span>${Sizes.of(store.usedBytes())} <span class="soft">of ${Sizes.of(all)}</span></span></div>
            <meter min="0" max="${all}" high="${all / 8 * 7}" optimum="0" value="${store.usedBytes()}" aria-label="Storage at ${store.site()}"></meter>
          @endif
          <p class="note">${store.sentence()}</p>
        </div>
      @endfor
    </div>
  </section>
  <section class="block whole" id="growth" data-live aria-label="Stored each day" hidden="${model.days().isEmpty()}">
    !{long stored = model.days().stream().mapToLong(day -> day.outcomes().storedBytes()).sum();}
    !{double unit = stored > 10_000_000_000L ? 1e9 : stored > 1_000_000 ? 1e6 : 1e3;}
    <header><h2>Stored each day</h2><span class="soft">${unit == 1e9 ? "GB" : unit == 1e6 ? "MB" : "kB"}, after deduplication</span></header>
    @template.kit.chart("Backups have stored " + Sizes.of(stored) + " in 30 days", model.days().stream().map(OverviewPage::noonEpochSeconds).toList(), model.days().stream().map(day -> day.outcomes().storedBytes() / unit).toList(), true)
  </section>
</div>
`)
