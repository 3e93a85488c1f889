@import io.holdfast.node.console.*
@import io.holdfast.node.console.dr.*
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param DrPage model
<%-- Leads from a lost site until every plan is home. It has one form at most, and offers a plan before a bare switchover. --%>
!{var way = model.way(); var report = model.report().value(); boolean bare = way.needsOnlySwitchover() || model.asksForSwitchover(visit.field("show"));}
<div class="cols">
  <section class="block" aria-labelledby="way-steps"><header><h2 id="way-steps">Failback</h2></header>
    @template.dr.checks(way.steps())
    @if(report != null && !way.sites().inSync() && report.bytesMissing() > 0)<p class="note">Transferred: ${io.holdfast.node.api.Sizes.of(report.bytesMoved())} of ${io.holdfast.node.api.Sizes.of(report.bytesMissing())}</p>@endif
    @template.dr.gone(visit)
  </section>
  <div>
    @if(bare)@template.dr.move(visit, model)@endif
    @template.dr.unknown(way.places())
    @if(!way.plans().isEmpty())
      <section class="block" aria-labelledby="way-plans"><header><h2 id="way-plans">${bare || way.next().isEmpty() ? "Plans" : "Next: " + (way.kind() == PlanRunKind.RUN ? "recover a plan" : "move a plan home")}</h2><a href="/plans">Recovery plans</a></header>
        @if(!bare)@template.plans.next(visit, way)@endif
        @template.dr.checks(way.planLines())
        @if(!bare && model.canSwitchHome() && visit.rights().may(Permission.MOVE))<p class="note space"><a href="/dr?show=move">Switch over only the backup service …</a></p>@endif
      </section>
    @endif
  </div>
</div>
