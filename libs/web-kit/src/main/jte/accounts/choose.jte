@import io.holdfast.node.api.AccountView
!{int least = AccountView.SHORTEST_PASSWORD;}
<div class="field"><label for="new">New password</label><input id="new" name="new" type="password" autocomplete="new-password" minlength="${least}" aria-describedby="least" required><span class="note" id="least">At least ${least} characters. Keep it where it survives the loss of the site.</span></div>
<div class="field"><label for="again">Repeat password</label><input id="again" name="again" type="password" autocomplete="new-password" required></div>
