@import io.holdfast.node.console.CommandRunner
@import io.holdfast.node.api.PlanApi
@import io.holdfast.node.console.*
@import io.holdfast.node.console.dr.PlanRunKind
@param ConsoleRequest visit
@param java.util.List<PlanApi.PlanReadiness> plans
<%-- Recovers a plan at the active site, or moves it. --%>
!{var sites = visit.sites(); var kinds = PlanRunKind.offered(sites.isDrActive(), sites.areBothReachable());}
<form class="confirm" method="post" action="/plans/start">
  <div class="field"><label for="plan">Recovery plan</label>
    <select id="plan" name="plan">@for(var plan : plans)<option selected="${plan.name().equals(visit.field("plan"))}">${plan.name()}</option>@endfor</select></div>
  @if(kinds.size() > 1)
    <div class="field"><label for="kind">What to do</label>
      <select id="kind" name="kind">@for(var kind : kinds)<option value="${kind.word()}" selected="${kind.word().equals(visit.field("kind"))}">${kind.label(sites.isDrActive())}</option>@endfor</select></div>
  @else<input type="hidden" name="kind" value="run">@endif
  <p><label><input type="checkbox" name="trusted" value="1" checked="${!visit.field("trusted").isEmpty()}"> Trust its dumps and guests, even if the plan does not</label></p>
  <p>Its sources are replaced by their backups, except on machines that are in service. Files that the backups lack are removed.@if(CommandRunner.canRun(visit, "plan run")) <a href="/do/plan/run?back=/plans">Take earlier backups, or the last clean ones …</a>@endif</p>
  @template.dr.confirm(visit, sites.view().name(), "Run the plan", "holdfast plan run PLAN")
</form>
