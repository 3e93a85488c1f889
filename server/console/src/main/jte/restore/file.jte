@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.Words
@import io.holdfast.node.console.restore.*
@import io.holdfast.web.model.Selection
@param Visit visit
@param BrowseStep model
@template.restore.carried(null, "folder", Selection.parent(model.path()), model.via())
<input type="hidden" name="name" value="${Selection.name(model.path())}">
<fieldset class="stack"><legend>Version</legend>
  @if(model.versions().stream().noneMatch(model::has))
    !{var listed = model.entries().getFirst();}
    <label class="choice"><input type="radio" name="piece" value="${model.piece().piece().toString()}" checked autofocus><span>Changed ${Words.exact(Moment.of(listed.mtimeMicros()))}, ${Sizes.of(listed.size())}</span><small>in this backup</small></label>
  @endif
  @for(var version : model.versions())
    !{boolean shown = model.has(version);}
    <label class="choice"><input type="radio" name="piece" value="${(shown ? model.piece().piece() : version.piece()).toString()}" checked="${shown}" autofocus="${shown}"><span>Changed ${Words.exact(version.modified())}, ${version.folder() ? "a folder" : Sizes.of(version.size())}</span>
      <small>@if(version.backups() == 1)in the backup of @else in ${version.backups()} backups, from ${Words.date(version.first())} to @endif${Words.date(version.last())}</small></label>
  @endfor
</fieldset>
