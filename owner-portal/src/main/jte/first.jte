@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param SignInPageController.Form model
@template.door(stay = stay, title = "Choose your password", action = "/login/first", error = model.error(), content = @`
  <input type="hidden" name="pass" value="${stay.field("pass")}">
  <div class="field"><label for="name">Name</label><input id="name" value="${model.subject()}" autocomplete="username" readonly></div>
  @template.accounts.choose()
  <button class="btn primary">Set it and sign in</button>
`)
