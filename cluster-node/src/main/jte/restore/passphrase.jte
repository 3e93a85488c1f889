<div class="notice warn" id="seen">@template.kit.i("warn")<div><b>This node sees the passphrase,</b> which opens every backup. It does not store it. If the node may be in somebody else's hands, restore with the command line on your own machine instead.</div></div>
<div class="field"><label for="passphrase">The cluster's passphrase</label><input id="passphrase" name="passphrase" type="password" autocomplete="off" aria-describedby="seen once">
  <span class="note" id="once">Needed once in half an hour for the same backup and client.</span></div>
