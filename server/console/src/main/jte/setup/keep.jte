@import io.holdfast.node.console.setup.*
@param RetentionFields keep
@param String wrong
<fieldset class="stack tight keep" aria-describedby="wrong"><legend>Keep</legend>
  <div class="row if-expires"><label for="keep-amount">Every backup for</label>
    <input type="number" min="0" id="keep-amount" name="keep-amount" value="${keep.amount()}">
    <select class="auto" name="keep-unit" aria-label="Unit">@for(var unit : keep.unitChoices())<option value="${unit}" selected="${unit.equals(keep.unit())}">${unit}</option>@endfor</select></div>
  <p class="if-expires">And at least this many backups:</p>
  <div class="counts if-expires">
    @for(var count : RetentionFields.COUNT_FIELDS)<div class="field"><label for="keep-${count.key()}">${count.label()}</label><input type="number" min="0" id="keep-${count.key()}" name="keep-${count.key()}" value="${keep.value(count)}"></div>@endfor
  </div>
  <span class="note if-expires">Monthly 12 keeps the newest backup of each of the last 12 months that have one; with a lock until expiry, the first.</span>
  <label><input type="checkbox" name="keep-forever" value="true" checked="${keep.forever()}"> Forever: nothing expires</label>
  <span class="error" id="wrong">${wrong}</span>
</fieldset>
