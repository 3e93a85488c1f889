@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.*
@import io.holdfast.node.console.backups.*
@param ConsoleRequest visit
@param BulkActionPage.NotStarted model
@template.kit.page(visit = visit, title = model.title(), content = @`
<div class="head"><div><a class="crumb" href="/clients">Clients /</a><h1>${model.title()}</h1></div></div>
<div class="stack narrow">
  <div class="notice said bad" role="alert">${PageText.of(String.join("\n", model.problems()))}</div>
  <div class="row"><a class="btn primary" href="/jobs">See the jobs</a></div>
</div>
`)
