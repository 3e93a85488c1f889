@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.model.RestoreJobPageModel
@param ConsoleRequest visit
@param RestoreJobPageModel model
@if(!model.fileLogLines().isEmpty())
  <ul class="steps" aria-label="Files">@for(var line : model.fileLogLines())<li>@template.kit.i("file")<span class="path">${line.path()} <span class="soft">${line.message()}</span></span></li>@endfor</ul>
  @if(model.fileLogLines().size() == RestoreJobPageModel.ROWS_PER_PAGE)<p class="note">These are the first ${RestoreJobPageModel.ROWS_PER_PAGE}; see <a href="/jobs/${model.job().id().toString()}">the job's log</a>.</p>@endif
@endif
