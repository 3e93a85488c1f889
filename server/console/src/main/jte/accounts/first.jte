@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.node.console.accounts.*
@param ConsoleRequest visit
@param LoginPageController.Form model
@template.accounts.door(visit = visit, title = "Choose your password", action = "/login/first", error = model.error(), content = @`
  <input type="hidden" name="pass" value="${visit.field("pass")}">
  <div class="field"><label for="name">Name</label><input id="name" value="${model.subject()}" autocomplete="username" readonly></div>
  @template.accounts.choose()
  <button class="btn primary">Set it and sign in</button>
`)
