@param io.holdfast.node.console.restore.RestoreDestinationPage form
@param String place
@param String label
@param String note
<label class="choice"><input type="radio" name="place" value="${place}" checked="${form.placement().equals(place)}" autofocus="${form.placement().equals(place)}"><span>${label}</span><small>${note}</small></label>
