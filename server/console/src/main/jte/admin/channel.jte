@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.node.console.admin.*
@import io.holdfast.standard.AlertResource
@param ConsoleRequest visit
@param AlertChannelPage model
!{boolean adds = model.name().isEmpty();}
@template.kit.page(visit = visit, title = adds ? "Add an alert" : "Alert " + model.name(), content = @`
<div class="head"><div><a class="crumb" href="/alerts">Alerts /</a><h1>${model.title()}</h1>
  <p>@if(!model.testResults().isEmpty())Alert ${model.name()} is saved. Each node sends a test, since any may be the last one running. ${model.testResults().stream().allMatch(t -> t.problem() == null) ? "Check that they arrived." : "Correct it below, and test again."}
    @elseif(adds)Choose a channel that still works when the local site is lost.
    @else${AlertChannelPage.label(model.via())}. For another channel, add another alert.@endif</p></div></div>
@if(!model.testResults().isEmpty())<div class="gap2" role="status">@template.admin.results(model.testResults())</div>@endif
@template.kit.error(model.error())
@if(adds)
  <nav class="seg gap2" aria-label="Channel">@for(var via : AlertResource.Via.values())<a href="${PageLinks.to(AlertChannelPage.PATH, "via", AlertResource.word(via))}" aria-current="${via == model.via() ? "page" : null}">${AlertChannelPage.label(via)}</a>@endfor</nav>
@endif
<form class="stack narrow" id="command" method="post" action="${model.formAction()}">
  @if(adds)<input type="hidden" name="via" value="${AlertResource.word(model.via())}">@endif
  @template.actions.fields(visit = visit, form = model.form(), buttons = @`
    @if(model.error() != null && !visit.field("secret-file").isEmpty())<p class="warn">No password or URL is kept on this page: enter it again.</p>@endif
    <div class="row"><button class="btn primary" name="test" value="1">Save and test</button><button class="btn">Save only</button><a class="btn quiet" href="/alerts">${model.testResults().isEmpty() ? "Cancel" : "Back to alerts"}</a></div>
  `)
</form>
`)
