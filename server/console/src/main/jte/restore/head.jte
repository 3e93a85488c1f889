@param io.holdfast.node.console.ConsoleRequest visit
@param String title
@param java.util.List<String> done
<%-- "done" has the address of each step before this one. --%>
<div class="head"><div><h1>${title}</h1></div></div>
!{var steps = java.util.List.of("What", "When", "Where to", "Check");}
<ol class="wizard">
  @for(int i = 0; i < steps.size(); i++)
    @if(i < done.size())<li class="done"><a href="${done.get(i)}">${steps.get(i)}</a></li>@else<li aria-current="${i == done.size() ? "step" : null}">${steps.get(i)}</li>@endif
  @endfor
</ol>
@if(visit.status().activeSite().equals("dr"))
  <div class="notice warn gap">@template.kit.i("warn")<div><b>You restore from the DR site.</b> Everything that reached it is here; <a href="/dr">see what did not</a>. Files go to a client's stand-in (its replacement at DR). Without one, they go to the client itself if it answers, or onto another client.</div></div>
@endif
