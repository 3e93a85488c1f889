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
  <div id="timeline" data-live="${run.state().hasEnded() ? 0 : 1}">
    <p class="space gap" role="status">@template.kit.badge(PlanRunPage.tone(run.state()), PlanRunPage.words(run.state()))
      Started @template.kit.time(visit, run.started()) by ${run.by()}.@if(run.state() == PlanRun.State.RUNNING) It continues if you leave this page.@endif</p>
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
