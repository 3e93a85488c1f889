@import io.holdfast.web.model.RestorePointChoices
@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param OwnerRestoreController.Choice choice
<div class="field"><label for="point">As it was</label>
  !{var newest = choice.backups().getFirst();}
  @if(!newest.piece().equals(choice.backup().piece()) && newest.facts().label() != BackupLabel.GOOD)<small>The newest backup is ${newest.facts().label().explained()}.</small>@endif
  <select id="point" name="point">
    @for(var point : choice.backups())<option value="${point.piece().toString()}" selected="${point.piece().equals(choice.backup().piece())}">${stay.formatTime(point.backupTime())}, ${RestorePointChoices.details(point)}</option>@endfor
  </select>
</div>
@template.backups.warning(choice.backup())
