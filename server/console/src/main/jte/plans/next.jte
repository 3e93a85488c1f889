@import io.holdfast.node.console.*
@import io.holdfast.node.console.dr.*
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param WayHome way
<%-- The form for the plans that are next on the way home, if there are any. --%>
!{var next = way.next(); boolean recovers = way.kind() == PlanRunKind.RUN;}
@if(!next.isEmpty())
  @if(visit.rights().maySomewhere(Permission.RESTORE) && (recovers || visit.rights().may(Permission.MOVE)))
    <div class="gap2">@template.plans.start(visit, next, java.util.List.of(way.kind()), recovers && next.size() > 1)</div>
  @else<p class="gap">A DR operator or an administrator can start it here.</p>@endif
@endif
