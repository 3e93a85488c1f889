@param io.holdfast.portal.RestorePages.Choice choice
<div class="field"><label for="point">As it was</label><select id="point" name="point">
  @for(var point : choice.points())<option value="${point.piece().toString()}" selected="${point.equals(choice.point())}">${io.holdfast.node.console.restore.BrowseStep.label(point)}</option>@endfor
</select></div>
