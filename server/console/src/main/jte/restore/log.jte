@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.model.RestoreJobPageModel
@param ConsoleRequest visit
@param RestoreJobPageModel model
@if(!model.files().isEmpty())
  <ul class="steps" aria-label="Files">@for(var line : model.files())<li>@template.kit.i("file")<span class="path">${line.path()} <span class="soft">${line.message()}</span></span></li>@endfor</ul>
  @if(model.files().size() == RestoreJobPageModel.ROWS)<p class="note">These are the first ${RestoreJobPageModel.ROWS}; see <a href="/jobs/${model.job().id().toString()}">the job's log</a>.</p>@endif
@endif
