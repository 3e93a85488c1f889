@import io.holdfast.node.console.*
@param ConsoleRequest visit
@param io.holdfast.node.api.StatusView.Need need
<%-- The form of the command that a problem suggests, for those who may run it. --%>
!{var link = CommandLink.lastIn(need.next()).filter(one -> ConsoleMenu.mayOpen(visit.rights(), one.page())).orElse(null);}
@if(link != null)<a class="btn" href="${link.page()}">${link.label()}</a>@endif
