@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.admin.*
@param ConsoleRequest visit
@param java.util.List<io.holdfast.node.api.AuditApi.AuditProof> model
@template.kit.page(visit = visit, title = "Audit log", content = @`
<div class="head">
  <div><a class="crumb" href="/audit">Audit log</a><h1>${AuditLogPage.verificationSummary(model)}</h1><p>As of ${PageFormat.timeOfDay(visit.now())}. A node that finds a damaged file fetches it again from another one.</p></div>
  <div class="row">@template.kit.cli("holdfast audit verify")</div>
</div>
<section class="block"><header><h2>Copies</h2></header>
  <ul class="steps">
    @for(var proof : model)
      !{var tone = !proof.answered() ? "warn" : proof.problems().isEmpty() ? "good" : "bad";}
      <li><span class="${tone}">@template.kit.tone(tone)</span><span>Node <b>${proof.node()}</b>: ${!proof.answered() ? "unknown" : proof.problems().isEmpty() ? "whole" : "damaged"}</span>
        <span class="num">${proof.answered() ? "up to entry " + PageFormat.count(proof.size()) : ""}</span>
        @for(var problem : proof.problems())<small>${problem}.</small>@endfor</li>
    @endfor
  </ul>
</section>
@if(model.getFirst().size() > 0)
  <section class="block"><header><h2>Keep this line</h2></header>
    <p class="gap">Put it where the cluster's administrators cannot write. On any later day it proves that nothing up to now was rewritten.</p>
    @template.kit.cli(PageLinks.command("audit", "verify", "--head", model.getFirst().size() + ":" + model.getFirst().head()))
  </section>
@endif
`)
