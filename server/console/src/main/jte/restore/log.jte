@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.model.RestoreJobStep
@param ConsoleRequest visit
@param RestoreJobStep model
@if(!model.files().isEmpty())
  <ul class="steps" aria-label="Files">@for(var line : model.files())<li>@template.kit.i("file")<span class="path">${line.path()} <span class="soft">${line.message()}</span></span></li>@endfor</ul>
  @if(model.files().size() == RestoreJobStep.ROWS)<p class="note">These are the first ${RestoreJobStep.ROWS}; see <a href="/jobs/${model.job().id().toString()}">the job's log</a>.</p>@endif
@endif
