@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param OwnerRestoreController.Restore model
!{var step = model.jobModel(); var job = step.job();}
@template.page(stay = stay, title = "Restore of " + model.system().name(), at = model.isTest() ? "tests" : "data", live = step.isRunning() ? "1" : null, content = @`
  <div class="narrow center stack">
    <h1>${step.title()}</h1>
    <p class="sentence path"><b>${step.plan().selection().description()}</b>, as it was on ${stay.formatTime(step.plan().selection().piece().backupTime())}, into <b>${step.plan().target()}</b>.</p>
    @if(step.isRunning())
      @template.running(stay, model.system(), model.row())
    @else
      @template.hints(stay, job)
      @if(model.isCopy())<p class="soft">Move what you need out of that folder: after a week it may be deleted.</p>@endif
      <div class="row">@if(!job.state().succeeded())<a class="btn primary" href="/systems/${model.system().id().toString()}/${model.isTest() ? "test" : "restore"}">Fixed, try again</a>@endif
        @if(model.isUndoable())<form method="post" action="/jobs/${job.id().toString()}/undo">@template.kit.csrf(stay)<button class="btn">Undo …</button></form>@endif
        <a class="btn" href="/">To my data</a></div>
    @endif
  </div>
`)
