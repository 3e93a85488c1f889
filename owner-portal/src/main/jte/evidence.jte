@import io.holdfast.node.api.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.portal.*
@import io.holdfast.web.model.DailyStatusChart
@param PortalRequest stay
@param AuditEvidenceController.Evidence model
!{var system = model.system(); var standing = stay.certification(system); var verdict = system.verdict(); var at = "/systems/" + system.id();}
@template.page(stay = stay, title = "Evidence for " + system.name(), at = "tests", content = @`
  <div class="filters"><span class="end row">
    @if(system.canTest() && model.history().points() != 0)<a class="btn" href="${at}/test">@template.kit.i("seal")Test a restore</a>@endif
    @if(verdict != null)<a class="btn" href="${at}/evidence.json">@template.kit.i("download")Export with signatures</a>@endif
    <button class="btn primary" type="button" data-print>@template.kit.i("print")Print or save as PDF</button>
  </span></div>
  <article class="card report">
    <header class="head"><div><h1>${standing.title()}</h1><p>@template.seal(standing) ${standing.validityText()}</p></div></header>
    @template.sentence(stay, model.history())
    @if(verdict != null && verdict.flaw() != null)
      <p class="notice bad space2">@template.kit.i("cross")<span>${verdict.flaw()}. Tell the backup team.</span></p>
    @elseif(verdict != null)
      !{var test = verdict.judgement().test();}
      <section class="block space2" aria-labelledby="h-last"><header><h2 id="h-last">The last test</h2></header>
        <dl class="kv">
          <dt>Verdict</dt><dd><b>${CertificationLabel.verdictText(verdict)}</b>, signed by ${verdict.by()} at ${PageFormat.timestamp(verdict.at())}</dd>
          @if(!verdict.judgement().comment().isEmpty())<dt>Comment</dt><dd class="path">${verdict.judgement().comment()}</dd>@endif
          <dt>Backup</dt><dd class="path">${test.source()}, as it was at ${PageFormat.timestamp(test.point())}${test.whole() ? "" : "; it does not have all of the system's data"}</dd>
          <dt>Restored</dt><dd class="path">at ${PageFormat.timestamp(test.began())}, into ${test.target()}${test.system() == null ? "" : " on " + test.system()}</dd>
          <dt>Result</dt><dd>${test.result().succeeded() ? CertificationLabel.testSummary(test) + ", " + PageFormat.count(test.warnings(), "warning") : "the test has failed"}${test.compared() ? "; read back, and the same as the backup" : ""}${test.program() == null || !test.result().succeeded() ? "" : "; started by " + test.program()}</dd>
          <dt>Hash</dt><dd class="path"><code>${test.root()}</code></dd>
          <dt>Job</dt><dd class="path"><code>${test.job().toString()}</code></dd>
        </dl>
      </section>
    @endif
    @if(model.verdicts().size() > 1)
      <section class="block" aria-labelledby="h-before"><header><h2 id="h-before">Earlier tests</h2></header>@template.verdicts(stay, model.verdicts().subList(1, model.verdicts().size()))</section>
    @endif
    <section class="block space" aria-labelledby="h-days"><header><h2 id="h-days">Backups</h2><a class="noprint" href="/report?system=${system.id().toString()}">Report</a></header>
      @template.backups.strip(model.history().strip())
      <p class="soft path">${model.history().strip().isEmpty() ? "" : DailyStatusChart.label(model.history().strip()) + "."} Of ${String.join(", ", system.sources())}.</p>
    </section>
    <footer class="note block">Owner: ${system.owner()} (${String.join(", ", system.people())}). Made at ${PageFormat.timestamp(Moment.of(stay.now().toEpochMilli() * 1000))} for ${stay.user().name()}. Each verdict also appears in the cluster's audit log, under its job.</footer>
  </article>
`)
