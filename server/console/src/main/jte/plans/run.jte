@import io.holdfast.node.api.PlanRun
@import io.holdfast.node.console.*
@import io.holdfast.node.console.dr.*
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param PlanRunPage model
@template.kit.page(visit = visit, title = model.title(), content = @`
  !{var run = model.run(); String path = "/plans/runs/" + run.id();}
  <h1>${model.title()}</h1>
  @template.kit.error(model.error())
  <div id="timeline" data-live="${!run.state().hasEnded() ? 1 : run.changesClients() ? 5 : 0}">
    <p class="space gap" role="status">@template.kit.badge(PlanRunPage.tone(run.state()), PlanRunPage.words(run.state()))
      Started @template.kit.time(visit, run.started()) by ${run.by()}.@if(run.state() == PlanRun.State.RUNNING) It continues if you leave this page.@endif</p>
    @if(run.hasTurnedBack() && run.state() == PlanRun.State.FAILED)
      <div class="notice ${run.failedRestarts().isEmpty() ? "warn" : "bad"}">@template.kit.i("warn")<div><b>The move has turned back, and the data is where it was.</b>
        ${run.failedRestarts().isEmpty() ? "What it had stopped runs again. Remove the cause below, and move the plan again." : "Not all that it had stopped runs again: see the last steps below."}</div></div>
    @endif
    @if(run.changesClients() && run.state() != PlanRun.State.STOPPED)
      !{var way = WayHome.of(visit);}
      @if(run.state().hasEnded() || !way.next().isEmpty())@template.dr.onward(way)@endif
      @if(model.hasEndedTheWay(way))<div class="notice good">@template.kit.i("check")<div><b>Every plan is home, and local is active.</b> <a href="/">See what else needs attention</a>, or <a href="/report/recoveries">what was lost, and how long it took</a>.</div></div>@endif
    @endif
    @if(run.state().hasEnded() && run.changesClients())<div class="row space gap2">@template.actions.undo(visit, run.id())</div>@endif
    @if(!run.state().hasEnded() && visit.rights().maySomewhere(Permission.RESTORE))
      <form class="row space gap2" method="post" action="${path}">@template.kit.csrf(visit)
        @if(run.state() == PlanRun.State.STOPPED)
          <button class="btn primary" name="action" value="RETRY">Retry what has failed</button>
          !{var losses = PlanRunPage.lossesOfSkip(run);}
          @if(!losses.isEmpty())<label><input type="checkbox" name="accept" value="1"> If it is skipped, ${String.join("; ", losses)}. I accept that.</label>@endif
          <button class="btn" name="action" value="SKIP">Skip it</button>
        @endif
        <button class="btn quiet" name="action" value="CANCEL">Cancel the ${run.noun()}</button>
      </form>
    @endif
    @for(int stage = 0; stage < run.stages().size(); stage++)
      <section class="block">
        <header><h2>${run.stages().get(stage).name()}</h2><span class="soft">${model.timing(stage)}</span>
          @if(run.missesRto(stage))@template.kit.badge("bad", "RTO missed")@endif</header>
        @template.dr.checks(model.items(stage))
      </section>
    @endfor
    @for(int i = 0; i < model.screens().size(); i++)
      !{var screen = model.screens().get(i);}
      <section class="block"><header><h2>${screen.source()} of ${screen.client()}</h2></header>
        <img class="screen" src="${path}/screens/${i}" alt="The screen of ${screen.source()} at the end of its test"></section>
    @endfor
  </div>
  @template.kit.cli("holdfast plan runs " + run.id())
`)
