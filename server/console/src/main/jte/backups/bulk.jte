@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.*
@import io.holdfast.node.console.backups.*
@param ConsoleRequest visit
@param BulkActionPage model
!{var impact = model.impact(); var refusals = impact.formatRefusals(); var warnings = impact.formatWarnings();}
@template.kit.page(visit = visit, title = model.title(), content = @`
<div class="head"><div><a class="crumb" href="/clients">Clients /</a><h1>${model.clients().isEmpty() ? "There is nothing to do" : model.title() + "?"}</h1>
  @if(model.action() == BulkAction.RETIRE)<p>Their backups can be restored until they expire.</p>@endif</div></div>
@template.kit.error(model.error())
<form class="stack narrow" method="post" action="/clients">@template.kit.csrf(visit)
  <input type="hidden" name="action" value="${model.action().name()}"><input type="hidden" name="group" value="${model.group()}"><input type="hidden" name="reviewed" value="true">
  <p id="selected">@for(var client : model.clients())<input type="hidden" name="client" value="${client.name()}"><span class="tag">${client.name()}</span> @endfor</p>
  @if(!model.skipped().isEmpty())<p class="soft" id="skipped">Left out, since ${model.action().skippedLabel()}: ${String.join(", ", model.skipped())}.</p>@endif
    @if(!refusals.isEmpty() || model.clients().isEmpty())
      @if(!refusals.isEmpty())<div class="notice said bad" role="alert">${PageText.of(refusals.strip())}</div>@endif
    <div class="row"><a class="btn" href="/clients">Back to the clients</a></div>
  @else
    @if(!warnings.isEmpty())<div class="notice said warn" id="impact">${PageText.of(warnings.strip())}</div>@endif
    @if(impact.hasLosses())
      <div class="confirm"><label for="confirm">Type the cluster's name, <b>${visit.nodeInfo().cluster()}</b>, to confirm</label>
        <input id="confirm" name="confirm" data-expect="${visit.nodeInfo().cluster()}" required autocomplete="off" autocapitalize="off" spellcheck="false"></div>
    @endif
    <div class="row"><button class="btn primary ${impact.hasLosses() ? "danger" : ""}">${model.title()}</button><a class="btn quiet" href="/clients">Cancel</a></div>
    <div><p class="note">In a shell, for each client:</p>@template.kit.cli(model.command())</div>
  @endif
</form>
`)
