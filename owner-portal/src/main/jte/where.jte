@import io.holdfast.node.api.OwnerApi
@import io.holdfast.portal.RestoreFormValues
@param OwnerApi.Owned system
@param java.util.List<OwnerApi.Owned> others
@param RestoreFormValues values
!{String where = !values.where().isEmpty() ? values.where() : system.testFolder() == null ? "missing" : "copy";}
<fieldset class="stack tight where"><legend>Where to</legend>
  @if(system.testFolder() != null)<label class="choice"><input type="radio" name="where" value="copy" checked="${where.equals("copy")}"><span>A new folder</span><small>In ${system.testFolder()}. None of your files is touched.</small></label>@endif
  <label class="choice"><input type="radio" name="where" value="missing" checked="${where.equals("missing")}"><span>Original location, only missing files</span><small>Existing files are kept.</small></label>
  <label class="choice"><input type="radio" name="where" value="replace" checked="${where.equals("replace")}"><span>Original location, overwriting existing files</span><small>You see first what would be overwritten.</small></label>
  @if(!others.isEmpty())
    <div class="choice"><input type="radio" name="where" value="other" id="other" checked="${where.equals("other")}"><label for="other">Another of my systems</label>
      <small class="row">Into a new folder in ${system.testFolder()} on <select class="auto" name="to" aria-label="System">@for(var other : others)<option value="${other.id().toString()}" selected="${other.id().toString().equals(values.to())}">${other.name()}</option>@endfor</select></small></div>
    <label class="if-other"><input type="checkbox" name="share" value="1" checked="${values.shares()}"> ${RestoreFormValues.SHARE_LABEL}, also what I have not chosen</label>
  @endif
</fieldset>
@if(others.isEmpty())<p class="note">To restore to another system, <a href="/systems/${system.id().toString()}/messages">ask the backup team</a>.</p>@endif
