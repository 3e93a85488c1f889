@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.node.console.admin.*
@param ConsoleRequest visit
@param java.util.List<io.holdfast.node.api.AlertApi.AlertTried> model
@template.kit.page(visit = visit, title = "Alerts", content = @`
<div class="head">
  <div><a class="crumb" href="/alerts">Alerts</a><h1>${AlertsPage.testSummary(model)}</h1><p>Each node sends one by ${visit.field("alert")}, since any may be the last one running. Check that they arrived.</p></div>
  <div class="row">@template.kit.cli(PageLinks.command("alert", "test", visit.field("alert")))</div>
</div>
@template.admin.results(model)
<div class="row space2"><a class="btn" href="/alerts">Back to alerts</a></div>
`)
