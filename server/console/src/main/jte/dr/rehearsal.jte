@import io.holdfast.web.page.PageText
@param io.holdfast.node.console.ConsoleRequest visit
@param io.holdfast.node.api.ResourceView model
!{var report = io.holdfast.standard.RehearsalResource.of(model.toResource());}
@template.kit.page(visit = visit, title = "Rehearsal", content = @`
<div class="head">
  <div><a class="crumb" href="/dr#rehearsals">Disaster recovery</a>
    <h1>This rehearsal has ${report.verdict().equals("PASSED") ? "passed" : report.verdict().equals("GAPS") ? "passed, with gaps" : "failed"}</h1><p>${PageText.of(report.name())}</p></div>
  <div class="row">@template.kit.cli("holdfast rehearse show " + model.id())</div>
</div>
<pre class="log whole">${report.text()}</pre>
`)
