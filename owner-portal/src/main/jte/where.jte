@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param OwnerApi.Owned system
@param java.util.List<OwnerApi.Owned> others
<fieldset class="stack tight"><legend>Where to</legend>
  @if(system.testFolder() != null)<label class="choice"><input type="radio" name="where" value="copy" checked><span>A new folder</span><small>In ${system.testFolder()}. None of your files is touched.</small></label>@endif
  <label class="choice"><input type="radio" name="where" value="missing" checked="${system.testFolder() == null}"><span>Original location, only missing files</span><small>Existing files are kept.</small></label>
  <label class="choice"><input type="radio" name="where" value="replace"><span>Original location, overwriting existing files</span><small>You see first what would be overwritten.</small></label>
  @if(!others.isEmpty())
    <div class="choice"><input type="radio" name="where" value="other" id="other"><label for="other">Another of my systems</label>
      <small class="row">Into a new folder in ${system.testFolder()} on <select class="auto" name="to" aria-label="System">@for(var other : others)<option value="${other.id().toString()}">${other.name()}</option>@endfor</select></small></div>
  @endif
</fieldset>
@if(others.isEmpty())<p class="note">To restore to another system, <a href="/systems/${system.id().toString()}/messages">ask the backup team</a>.</p>@endif
