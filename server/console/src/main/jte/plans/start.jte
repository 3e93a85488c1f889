@import io.holdfast.node.console.*
@import io.holdfast.node.console.dr.PlanRunKind
@import io.holdfast.web.page.PageLinks
@param ConsoleRequest visit
@param java.util.List<String> plans
@param java.util.List<PlanRunKind> kinds
@param boolean offersAll = false
<%-- Recovers a plan at the active site, or moves it. --%>
!{var sites = visit.sites(); boolean home = kinds.equals(java.util.List.of(PlanRunKind.HOME)); String name = plans.size() == 1 ? plans.getFirst() : "PLAN";}
<form class="confirm" method="post" action="/plans/start">
  <div class="field"><label for="plan">Recovery plan</label>
    <select id="plan" name="plan">@for(var plan : plans)<option selected="${plan.equals(visit.field("plan"))}">${plan}</option>@endfor
      @if(offersAll)<option value="">All ${plans.size()} at once</option>@endif</select></div>
  @if(kinds.size() > 1)
    <div class="field"><label for="kind">What to do</label>
      <select id="kind" name="kind">@for(var kind : kinds)<option value="${kind.word()}" selected="${kind.word().equals(visit.field("kind"))}">${kind.label(sites.isDrActive())}</option>@endfor</select></div>
  @else<input type="hidden" name="kind" value="${kinds.getFirst().word()}">@endif
  <p><label><input type="checkbox" name="trusted" value="1" checked="${!visit.field("trusted").isEmpty()}"> Trust its dumps and guests, even if the plan does not</label></p>
  @if(home)<p>Its applications are stopped at DR, backed up once more, and started at local with that data, which replaces what the machines there have.@if(sites.isDrActive()) The backup service switches over too; other plans keep running at DR.@endif</p>
  @else<p>Its sources are replaced by their backups, except on machines that are in service. Files that the backups lack are removed.@if(CommandRunner.canRun(visit, "plan run")) <a href="/do/plan/run?back=/plans">Take earlier backups, or the last clean ones …</a>@endif</p>@endif
  @template.dr.confirm(visit, sites.view().name(), home ? "Move the plan home" : "Run the plan", home ? PageLinks.command("plan", "run", name, "--to", "local") : PageLinks.command("plan", "run", name))
</form>
