@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.*
@import io.holdfast.node.console.dr.*
@import io.holdfast.standard.Permission
@import io.holdfast.web.page.PageFormat
@import io.holdfast.web.page.PageLinks
@param ConsoleRequest visit
@param PlansPage model
@template.kit.page(visit = visit, title = "Recovery plans", content = @`
  !{boolean mayRun = visit.rights().maySomewhere(Permission.RESTORE); var names = model.plans().stream().map(plan -> plan.name()).toList(); var kinds = PlanRunKind.offered(visit.sites().isDrActive(), visit.sites().areBothReachable()); var copies = visit.status().warm();}
  <div class="head"><div><h1>Recovery plans</h1></div>@if(visit.rights().may(Permission.VIEW))<a class="btn" href="/report/recoveries">@template.kit.i("file")Tests and recoveries of the year</a>@endif</div>
  @template.kit.error(model.error())
  <div id="onward" data-live>@template.dr.onward(model.way())</div>
  @if(mayRun && !model.plans().isEmpty() && visit.sites().isDrActive())
    <section class="block"><div class="narrow">@template.plans.start(visit, names, kinds)</div></section>
  @elseif(mayRun && !model.plans().isEmpty() && (visit.sites().areBothReachable() || model.way().isOpen()))
    <details class="block fold" open="${!visit.field("kind").isEmpty()}"><summary>${visit.sites().areBothReachable() ? "Move a plan to the other site" : "Recover a plan here"}</summary><div class="narrow space">@template.plans.start(visit, names, kinds)</div></details>
  @endif
  @for(var plan : model.plans())
    <section class="block">
      <header><h2>${plan.name()}</h2><span class="soft">${PageFormat.count(plan.clients().size(), "client")} in ${PageFormat.count(plan.steps().size(), "step")}: ${String.join(", then ", plan.steps())}</span>
        @if(mayRun && !visit.sites().isDrActive())
          <form class="row" method="post" action="/plans/start">@template.kit.csrf(visit)
            <input type="hidden" name="plan" value="${plan.name()}">
            @template.kit.cli(PageLinks.command("plan", "test", plan.name()))
            <button class="btn">@template.kit.i("play")Test now<span class="sr"> ${plan.name()}</span></button></form>
        @endif</header>
      @template.dr.checks(model.checks(plan))
    </section>
  @else
    <p>There is no plan, and no client is critical. A plan restores and starts clients in order; write one for <code>holdfast apply</code>.</p>
  @endfor
  <div id="runs" data-live>
  @if(!model.runs().isEmpty())
    <section class="block"><header><h2>Runs and tests</h2></header>
      <table>
        <thead><tr><th>Started</th><th>Plan</th><th class="p2">Kind</th><th class="p3">By</th><th>State</th></tr></thead>
        <tbody>@for(var run : model.runs())
          <tr><td class="nowrap"><a href="/plans/runs/${run.id().toString()}">@template.kit.time(visit, run.started())</a></td>
            <td>${run.request().plan()}</td><td class="p2">${run.noun()} at ${run.site()}</td><td class="p3">${run.by()}</td>
            <td>@template.kit.badge(PlanRunPage.tone(run.state()), PlanRunPage.words(run.state()))</td></tr>
        @endfor</tbody>
      </table>
    </section>
  @endif
  @if(copies != null && !copies.isEmpty())
    <section class="block"><header><h2>Warm stand-ins</h2></header>
      <table>
        <thead><tr><th>Client</th><th>Source</th><th class="p2">Data of</th><th>State</th></tr></thead>
        <tbody>@for(var copy : copies)
          <tr><td>${copy.clientName()}</td><td class="mono">${copy.source()}</td>
            <td class="p2">@if(copy.holds() != null)@template.kit.time(visit, copy.holds())@endif</td><td>${PageText.of(copy.summary())}</td></tr>
        @endfor</tbody>
      </table>
    </section>
  @endif
  </div>
`)
