@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.portal.*
@import io.holdfast.node.console.backups.*
@param Stay stay
@param MyData model
@template.page(stay = stay, title = "My data", at = "data", live = model.jobs().values().stream().anyMatch(JobWords::runs) ? "2" : "8", content = @`
  <div class="head"><div><h1>${model.title()}</h1><p>${model.lead()}</p></div></div>
  <div class="stack">
    @for(var card : model.shown())
      !{var system = card.system(); var at = "/systems/" + system.id(); var standing = new Standing(system, stay.now()); var verdict = system.verdict();}
      <article class="card system" aria-label="${system.name()}">
        <div>
          <h2><a href="${at}">${system.name()}</a> @template.seal(standing)</h2>
          @template.sentence(stay, card.history())
          @if(system.troubled() != null)
            !{var last = model.jobs().get(system.troubled());}
            <p class="warn">@template.kit.i("warn") Its last backup ${last.outcome().equals("failed") ? "has failed" : "has " + Words.count(last.warnings(), "warning")}. <a href="/jobs/${last.id().toString()}">See why</a></p>
          @elseif(card.history().trouble() != null)
            <p class="warn">@template.kit.i("warn") ${card.history().trouble()}.</p>
          @endif
          <p class="soft">
            @if(card.plan() != null && card.plan().nextBackup() != null)Next backup @template.kit.time(stay, card.plan().nextBackup()).
            @elseif(system.retired())It is backed up no more.
            @elseif(card.plan() != null && card.plan().idle() != null)No backup is planned: ${card.plan().idle()}.@endif
            @if(verdict != null && verdict.flaw() == null)Tested by ${verdict.by()} on ${Words.date(verdict.judgement().test().began())}.@endif
            <a href="${at}">Evidence</a>
          </p>
          @for(var id : system.running())
            !{var job = model.jobs().get(id);}
            @if(JobWords.runs(job))<div class="run">@template.backups.progress(job)<span class="soft"><a href="/jobs/${id.toString()}">A ${job.kind()} is running</a>. ${JobWords.note(job)}.</span></div>@endif
          @endfor
        </div>
        <div class="side">
          @template.backups.strip(card.history().strip())
          <span class="note">${card.days()}</span>
          <div class="row">
            @if(card.history().points() != 0)<a class="btn" href="${at}/restore">@template.kit.i("restore")Restore</a>@endif
            @if(!system.retired())<form method="post" action="${at}/backup">@template.kit.csrf(stay)<button class="btn" title="Reads every file, as before patching. The system goes on as usual.">@template.kit.i("play")Back up now</button></form>@endif
            @if(system.undecided() != null)<a class="btn primary" href="/jobs/${system.undecided().toString()}">@template.kit.i("seal")Judge the test</a>
            @elseif(card.history().points() != 0 && standing.daysLeft() <= 14)<a class="btn primary" href="${at}/test">@template.kit.i("seal")Test a restore</a>@endif
          </div>
        </div>
      </article>
    @endfor
  </div>
  @if(model.all().size() > model.skip() + MyData.CARDS)<p class="space2"><a class="btn" href="/?skip=${model.skip() + MyData.CARDS}">Next systems</a></p>@endif
  @if(!model.all().isEmpty())<p class="note space2">Is one of your systems missing? Tell the backup team.</p>@endif
`)
