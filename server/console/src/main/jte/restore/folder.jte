@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.restore.*
@import io.holdfast.web.model.RestoreJobPageModel
@import io.holdfast.web.model.RestoreSelection
@param ConsoleRequest visit
@param RestoreBrowsePage model
@template.restore.carried(model.piece().piece(), "folder", model.path(), model.viaClient())
@if(model.entries().isEmpty())
  <p class="soft">This folder was empty.</p>
@else
  <ul class="tree">
    @for(var entry : model.rows())
      !{String name = RestoreSelection.baseName(entry.path()); boolean folder = entry.type().equals("directory");}
      <li><input type="checkbox" name="name" value="${name}" checked="${visit.fields("name").contains(name)}" aria-label="${folder ? "All of " + name : "File " + name}"><a href="${model.link(RestoreSelection.join(model.path(), name))}">@template.kit.i(folder ? "folder" : "file")<span class="path">${name.isBlank() ? "(only spaces)" : name}</span><span class="end">@if(!folder)${entry.type().equals("symlink") ? "link" : Sizes.of(entry.size())}<span class="p2">, ${PageFormat.date(Moment.of(entry.mtimeMicros()))}</span>@endif</span></a></li>
    @endfor
  </ul>
  <p class="note">Tick what you want on this page, or nothing for the whole folder. @if(!model.previousLink().isEmpty())<a href="${model.previousLink()}">Previous ${RestoreJobPageModel.ROWS_PER_PAGE}</a> @endif@if(!model.nextLink().isEmpty())<a href="${model.nextLink()}">Next ${RestoreJobPageModel.ROWS_PER_PAGE}</a>@endif</p>
@endif
