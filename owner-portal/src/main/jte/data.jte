@import io.holdfast.node.api.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.portal.*
@import io.holdfast.web.model.JobLabels
@param PortalRequest stay
@param MyDataPage model
@template.page(stay = stay, title = "My data", at = "data", live = model.jobs().values().stream().anyMatch(JobLabels::isRunning) ? "2" : "8", content = @`
  <div class="head"><div><h1>${model.title()}</h1><p>${model.subtitle()}</p></div></div>
  <div class="stack">
    @if(!model.pendingHandovers().isEmpty())
      <form class="notice asking" method="post" action="/handover" aria-label="Hand-over">@template.kit.csrf(stay)@template.kit.i("user")
        <div class="stack tight">
          <p><b>${model.pendingHandovers().size() == 1 ? "Is this yours?" : "Are these yours?"}</b> From now on you are asked when something is wrong.</p>
          <div class="row ticks">@for(var system : model.pendingHandovers())<label class="row"><input type="checkbox" name="system" value="${system.id().toString()}" checked><span><b>${system.name()}</b>@if(system.handover().from() != null), from ${system.handover().from()}@endif</span></label>@endfor</div>
          <div class="row"><button class="btn" name="answer" value="yes">Yes, mine</button><button class="btn" name="answer" value="no">No, not mine</button></div>
        </div>
      </form>
    @endif
    @for(var card : model.currentPage())
      !{var system = card.system(); var at = "/systems/" + system.id(); var standing = stay.certification(system); var verdict = system.verdict();}
      <article class="card system" aria-label="${system.name()}">
        <div>
          <h2><a href="${at}">${system.name()}</a> @template.seal(standing)</h2>
          @template.sentence(stay, card.history())
          @if(system.troubled() != null)
            !{var last = model.jobs().get(system.troubled());}
            <p class="warn">@template.kit.i("warn") Its last backup ${last.outcome().equals("failed") ? "has failed" : "has " + PageFormat.count(last.warnings(), "warning")}. <a href="/jobs/${last.id().toString()}">See why</a></p>
          @elseif(card.history().trouble() != null)
            <p class="warn">@template.kit.i("warn") ${stay.plain(card.history().trouble() + ".")}</p>
          @endif
          <p class="soft">
            @if(system.nextBackup() != null)Next backup @template.when(stay, system.nextBackup()).
            @elseif(system.retired())It is no longer backed up.
            @elseif(system.waitsForMainSite())Its backups and restores wait until the main site is back.
            @else No backup is planned.@endif
            @if(system.backupRefusal() != null && system.running().isEmpty())${system.backupRefusal()}.@endif
            @if(verdict != null && verdict.flaw() == null)Tested by ${verdict.by()} on ${stay.formatTime(verdict.judgement().test().began())}.@endif
            <span class="links"><a href="${at}">Evidence</a> · <a href="${at}/messages">Messages</a></span>
          </p>
          !{var said = system.message();}
          @if(said != null && !said.ofOwner() && (verdict == null || verdict.at().micros() < said.at().micros()) && stay.now().minusSeconds(30 * 86_400).isBefore(PageFormat.toInstant(said.at())))
            <p class="soft path">${said.by()} of the backup team answered @template.when(stay, said.at()): <a href="${at}/messages">“${said.text()}”</a></p>
          @endif
          @if(system.handover() != null && system.handover().declinedBy() != null)
            <form class="row" method="post" action="/handover">@template.kit.csrf(stay)<input type="hidden" name="system" value="${system.id().toString()}">
              <span class="soft">${system.handover().declinedBy()} has told the backup team that it is not yours.</span><button class="btn quiet" name="answer" value="yes">It is mine after all</button></form>
          @endif
          @for(var id : system.running())
            !{var job = model.jobs().get(id);}
            @if(JobLabels.isRunning(job))<div class="run">@template.backups.progress(job)<span class="soft"><a href="/jobs/${id.toString()}">A ${job.kind()} is running</a>. ${JobLabels.note(job)}.</span></div>@endif
          @endfor
        </div>
        <div class="side">
          @template.backups.strip(card.history().strip())
          <span class="note">${card.dailySummary()}</span>
          <div class="row">
            @if(card.history().points() != 0 && !system.waitsForMainSite())<a class="btn" href="${at}/restore">@template.kit.i("restore")Restore</a>@endif
            @if(system.canBackUp())<form method="post" action="${at}/backup">@template.kit.csrf(stay)<button class="btn" title="Reads every file, as before patching. The system continues as usual.">@template.kit.i("play")Back up now</button></form>@endif
            @if(system.undecided() != null)<a class="btn primary" href="/jobs/${system.undecided().toString()}">@template.kit.i("seal")Review the test</a>
            @elseif(card.history().points() != 0 && system.canTest() && standing.daysLeft() <= 14)<a class="btn primary" href="${at}/test">@template.kit.i("seal")Test a restore</a>@endif
          </div>
        </div>
      </article>
    @endfor
  </div>
  @if(model.offset() > 0)<p class="space2"><a class="btn quiet" href="/?skip=${Math.max(0, model.offset() - MyDataPage.PAGE_SIZE)}">Previous systems</a></p>@endif
  @if(model.cards().size() > model.offset() + MyDataPage.PAGE_SIZE)<p class="space2"><a class="btn" href="/?skip=${model.offset() + MyDataPage.PAGE_SIZE}">Next systems</a></p>@endif
  @if(!model.cards().isEmpty())<p class="note space2">Is one of your systems missing? Tell the backup team. <a href="/settings">Notification settings</a></p>@endif
`)
