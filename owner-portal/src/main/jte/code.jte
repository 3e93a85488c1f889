@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param SignInPageController.Form model
@template.door(stay = stay, title = "Type the code from your app", action = "/login/code", error = model.error(), content = @`
  <input type="hidden" name="ticket" value="${model.subject()}">
  <div class="field"><label for="code">Code</label><input id="code" name="code" class="mono" autocomplete="one-time-code" autocapitalize="off" spellcheck="false" aria-describedby="lost" required autofocus>
    <span class="note" id="lost">No phone? Type one of your spare codes. Without these, the backup team can send you a new link.</span></div>
  <button class="btn primary">Sign in</button>
  <a href="/login">Start again</a>
`)
