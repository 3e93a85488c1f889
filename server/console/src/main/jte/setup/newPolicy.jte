@import io.holdfast.node.console.*
@import io.holdfast.node.console.setup.*
@param ConsoleRequest visit
@param NewPolicyPage model
@template.kit.page(visit = visit, title = "New policy", content = @`
<div class="head"><div><a class="crumb" href="/policies">Policies /</a><h1>How long should backups be kept?</h1><p>The next page shows which backups that keeps, and has the policy's other settings.</p></div></div>
@template.kit.error(model.error())
<form class="stack narrow" method="post" action="/policies/new">@template.kit.csrf(visit)
  <div class="field"><label for="name">Name</label><input id="name" name="name" value="${model.name()}" required autocomplete="off" autocapitalize="off" spellcheck="false"></div>
  @template.setup.keep(model.retention(), model.retention().validationError())
  <div class="row"><button class="btn primary">Add the policy</button><a class="btn quiet" href="/policies">Cancel</a></div>
</form>
`)
