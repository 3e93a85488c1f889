@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.portal.*
@param Stay stay
@param RestorePages.Restore model
!{var step = model.step(); var job = step.job();}
@template.page(stay = stay, title = "Restore of " + job.clientName(), at = model.isTest() ? "tests" : "data", live = step.isRunning() ? "1" : null, content = @`
  <div class="narrow center stack">
    <h1>${step.title()}</h1>
    <p class="sentence path"><b>${step.plan().selection().what()}</b>, as it was on ${Words.date(step.plan().selection().piece().backupTime())}, into <b>${step.plan().target()}</b>.</p>
    @if(step.isRunning())
      @template.running(stay, model.row())
    @else
      @template.hints(job)
      @if(model.isCopy())<p class="soft">That folder stays until somebody deletes it.</p>@endif
      <div><a class="btn" href="/">To my data</a></div>
    @endif
  </div>
`)
