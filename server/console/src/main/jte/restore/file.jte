@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.restore.*
@import io.holdfast.web.model.RestoreSelection
@param ConsoleRequest visit
@param RestoreBrowsePage model
@template.restore.carried(null, "folder", RestoreSelection.parent(model.path()), model.viaClient())
<input type="hidden" name="name" value="${RestoreSelection.baseName(model.path())}">
<fieldset class="stack"><legend>Version</legend>
  @if(model.versions().stream().noneMatch(model::containsVersion))
    !{var listed = model.entries().getFirst();}
    <label class="choice"><input type="radio" name="piece" value="${model.piece().piece().toString()}" checked autofocus><span>Changed ${PageFormat.timestamp(Moment.of(listed.mtimeMicros()))}, ${Sizes.of(listed.size())}</span><small>in this backup</small></label>
  @endif
  @for(var version : model.versions())
    !{boolean shown = model.containsVersion(version);}
    <label class="choice"><input type="radio" name="piece" value="${(shown ? model.piece().piece() : version.piece()).toString()}" checked="${shown}" autofocus="${shown}"><span>Changed ${PageFormat.timestamp(version.modified())}, ${version.folder() ? "a folder" : Sizes.of(version.size())}</span>
      <small>@if(version.backups() == 1)in the backup of @else in ${version.backups()} backups, from ${PageFormat.date(version.first())} to @endif${PageFormat.date(version.last())}${version.warning()}</small></label>
  @endfor
</fieldset>
