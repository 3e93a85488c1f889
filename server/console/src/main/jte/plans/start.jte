@import io.holdfast.node.api.PlanApi
@import io.holdfast.node.console.*
@param ConsoleRequest visit
@param java.util.List<PlanApi.PlanReadiness> plans
<%-- Recovers a plan at the active site, or moves it home. --%>
!{var sites = visit.sites(); boolean home = sites.isDrActive() && sites.areBothReachable();}
<form class="confirm" method="post" action="/plans/start">
  <div class="field"><label for="plan">Recovery plan</label>
    <select id="plan" name="plan">@for(var plan : plans)<option>${plan.name()}</option>@endfor</select></div>
  @if(home)
    <div class="field"><label for="kind">What to do</label>
      <select id="kind" name="kind"><option value="run">Recover it here</option><option value="home">Move it home to local, with a switchover</option></select></div>
  @else<input type="hidden" name="kind" value="run">@endif
  <p><label><input type="checkbox" name="trusted" value="1"> Trust its dumps and guests, even if the plan does not</label></p>
  <p>Its sources are replaced by their backups, except on machines that are in service. Files that the backups lack are removed.</p>
  @template.dr.confirm(visit, sites.view().name(), "Run the plan", "holdfast plan run PLAN")
</form>
