@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.node.console.accounts.*
@param ConsoleRequest visit
@param LoginPageController.Form model
@template.accounts.door(visit = visit, title = "Sign in to the console", action = "/login", error = model.error(), content = @`
  @if(!model.subject().isEmpty())
    <a class="btn primary" href="${PageLinks.to("/login/sso", "back", visit.field("back"))}">@template.kit.i("seal")<span class="clip">Continue with ${model.subject()}</span></a>
    <p class="or"><span>or</span></p>
  @endif
  <div class="field"><label for="name">Name</label><input id="name" name="name" value="${visit.field("name")}" autocomplete="username" autocapitalize="off" spellcheck="false" required autofocus="${visit.field("name").isEmpty()}"></div>
  <div class="field"><label for="password">Password</label><input id="password" name="password" type="password" autocomplete="current-password" required autofocus="${!visit.field("name").isEmpty()}"></div>
  <button class="${model.subject().isEmpty() ? "btn primary" : "btn"}">Sign in</button>
  <details class="note"><summary>No account, or locked out?</summary>
    <p class="space">An administrator can create a link, on the page Access or with one of these:</p>
    @template.kit.cli("holdfast user add NAME --role ROLE")
    @template.kit.cli("holdfast user set NAME --reset")
  </details>
`)
