@import io.holdfast.node.api.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.portal.*
@import io.holdfast.web.model.RestoreJobPageModel
@param PortalRequest stay
@param OwnerRestoreController.Restore model
!{var step = model.jobModel(); var job = step.job(); var chosen = step.plan().selection(); var counted = step.dryRunCounts().orElse(null);}
@template.page(stay = stay, title = "Check", at = model.isTest() ? "tests" : "data", live = step.isRunning() ? "1" : null, content = @`
  <form class="narrow center stack" method="post" action="/jobs/${job.id().toString()}/start">@template.kit.csrf(stay)
    <h1>${model.isTest() && model.canStart() ? "Ready to test " + model.system().name() : step.title()}</h1>
    @if(model.isUndo())<p class="sentence path">What the restore has changed in <b>${step.plan().target()}</b> of ${model.system().name()} goes back to how it was on <b>${stay.formatTime(chosen.piece().backupTime())}</b>.</p>
    @else<p class="sentence path"><b>${chosen.description()}</b> of ${model.system().name()}, as it was on <b>${stay.formatTime(chosen.piece().backupTime())}</b>, goes to ${model.destinationLabel()}.</p>@endif
    @template.backups.warning(chosen.piece())
    @if(step.isRunning())
      <progress class="tall" aria-label="Checked"></progress>
      <p class="soft">Nothing is written. <a href="${stay.pathAndQuery()}">Refresh</a></p>
    @else
      @if(counted != null)
        <ul class="steps">
          <li>@template.kit.i("info")${PageFormat.count(counted.files(), "file")} to write<span class="num">${Sizes.of(counted.bytes())}</span></li>
          @if(counted.free() >= counted.bytes())<li><span class="good">@template.kit.i("check")</span>There is enough free space<span class="num">${Sizes.of(counted.free())} free</span></li>
          @else<li><span class="warn">@template.kit.i("warn")</span>There may not be enough free space<span class="num">${counted.free() < 0 ? "unknown" : Sizes.of(counted.free()) + " free"}</span></li>@endif
          @if(counted.kept() > 0)<li>@template.kit.i("info")${PageFormat.count(counted.kept(), "file")} left untouched</li>@endif
          @if(step.overwritesFiles())<li><span class="warn">@template.kit.i("warn")</span>${PageFormat.count(counted.replaced(), "file")} would be overwritten<span class="num">can be undone for 7 days</span></li>
          @else<li><span class="good">@template.kit.i("check")</span>Nothing is overwritten</li>@endif
          @if(!counted.caution().isEmpty() && job.state() == JobView.State.COMPLETE)<li><span class="warn">@template.kit.i("warn")</span><span>Its agent says: ${stay.plain(counted.caution())}</span></li>@endif
        </ul>
      @endif
      @template.hints(stay, job)
      @if(step.overwritesFiles() && !step.fileLogLines().isEmpty())
        <ul class="steps" aria-label="Files">@for(var line : step.fileLogLines())<li>@template.kit.i("file")<span class="path">${line.path()} <span class="soft">${line.message()}</span></span></li>@endfor</ul>
        @if(step.fileLogLines().size() == RestoreJobPageModel.ROWS_PER_PAGE)<p class="note">These are the first ${RestoreJobPageModel.ROWS_PER_PAGE}.</p>@endif
      @endif
      @if(model.canStart() && step.overwritesFiles())<label class="choice"><input type="checkbox" name="overwrite" required><span>Overwrite them</span><small>What they hold now is saved first.</small></label>@endif
      <div class="row">
        @if(model.canStart())<button class="btn ${step.overwritesFiles() ? "danger" : "primary"}">${model.isTest() ? "Start the test" : model.isUndo() ? "Undo the restore" : step.buttonLabel()}</button>@endif
        <a class="btn quiet" href="${model.backLink(stay)}">Back</a>
      </div>
    @endif
  </form>
`)
