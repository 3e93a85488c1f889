@import io.holdfast.node.console.*
@import io.holdfast.node.console.setup.*
@param ConsoleRequest visit
@param ClientOnboardingProgress.Form model
@template.kit.page(visit = visit, title = "Add a client", content = @`
<div class="head"><div><a class="crumb" href="/start">First steps</a><h1>Which system do you want to back up?</h1><p>Its host name and its folders are enough; give an address only where the nodes know it by another. Then you get one command to paste on it.</p></div></div>
@template.setup.wizard(0)
@template.kit.error(model.form().withLabels(model.error()))
<form class="stack narrow" id="command" method="post" action="/start/client">
  @template.actions.fields(visit = visit, form = model.form(), unfolded = model.error() != null && (model.error().getMessage().toLowerCase().contains("passphrase") || model.form().namesCollapsedField(model.error().getMessage() + " " + model.error().next())), buttons = @`<div class="row"><button class="btn primary">Add the client</button></div>`)
</form>
`)
