@import io.holdfast.web.page.PageText
@import io.holdfast.node.cli.forms.*
@import io.holdfast.node.console.*
@import io.holdfast.node.console.actions.*
@param ConsoleRequest visit
@param CommandPage model
!{var form = model.form();}
!{var outcome = model.outcome();}
!{var path = CommandRunner.formPath(model.spec());}
!{var back = model.returnPath().isEmpty() ? "/do" : model.returnPath();}
!{var running = model.isInState(CommandRun.State.RUNNING);}
!{var confirming = model.isInState(CommandRun.State.UNCONFIRMED);}
@template.kit.page(visit = visit, title = model.title(), content = @`
<div class="head"><div><a class="crumb" href="/do">All commands</a>
  <h1>@if(outcome != null)<span class="${outcome.state().tone()}">@template.kit.tone(outcome.state().tone())</span> @endif${model.title()}</h1>
  @if(outcome == null)<p>${model.spec().description()}</p>@endif</div></div>
@template.kit.error(error = form == null ? model.error() : form.withLabels(model.error()))
@if(outcome != null)
  !{var run = outcome.run();}
  <div class="stack tight gap2" id="${running ? "running" : "output"}" data-live="${running ? "1" : null}">
    @if(form == null)@template.kit.cli(run.commandLine())@endif
    @for(var part : outcome.parts())
      @if(part.isJoinCommand())<div class="paste">@template.kit.cli(part.text())</div>
      @elseif(form != null)<div class="notice said ${outcome.state().tone()} ${part.text().contains("  ") ? "mono" : ""}" role="alert">${PageText.of(form.withLabels(part.text()))}</div>
      @elseif(outcome.parts().size() > 1)<p class="said">${part.text()}</p>
      @else<pre class="log printed ${part.isTable() ? "columns" : "said"}" tabindex="0" role="region" aria-label="Output">${part.text()}</pre>@endif
    @endfor
    @if(running && outcome.parts().isEmpty())<p class="soft">No output yet.</p>@endif
    @if(run.isTruncated())<p class="warn">The output exceeds the console's limit: the end is missing. Ask for less, or run it in a shell.</p>@endif
    @if(outcome.truncated())<p class="soft">The middle is omitted on this page. @if(!run.stderr().isBlank())<a href="${run.url("")}&amp;download=notes">Download its messages</a>@endif</p>@endif
  </div>
  @if(running)
    <form class="row" method="post" action="${run.url(model.returnPath())}">@template.kit.csrf(visit)
      <a class="btn" href="${run.url(model.returnPath())}">Refresh</a><button class="btn">@template.kit.i("stop")Stop waiting</button>
      <span class="note">You may leave this page. Work already started in the cluster continues.</span></form>
  @elseif(form == null)
    <div class="row"><a class="btn primary" href="${back}">Continue</a>
      @if(model.isInState(CommandRun.State.WAITING))<a class="btn" href="/approvals">Approvals</a>@endif
      @if(!run.isTruncated() && !run.stdout().isBlank())<a class="btn" href="${run.url("")}&amp;download=result">@template.kit.i("download")Download</a>@endif</div>
  @endif
@endif
@if(form != null && form.choosesResource())
  <form class="stack narrow" action="${path}"><input type="hidden" name="back" value="${model.returnPath()}">
    @template.actions.field(visit, form.fields().getFirst())
    @for(var field : form.sectionFields(false))@if(!field.value().isEmpty())<input type="hidden" name="${field.input().key()}" value="${field.value()}">@endif@endfor
    <div class="row"><button class="btn primary">Continue</button><a class="btn quiet" href="${back}">Cancel</a></div></form>
@elseif(form != null)
  <form class="stack narrow" id="command" method="post" action="${path}"><input type="hidden" name="back" value="${model.returnPath()}">
    @template.actions.fields(visit = visit, form = form, unfolded = model.needsSecret() || outcome != null && form.namesCollapsedField(outcome.run().stderr()), buttons = @`
      @if(model.mustRetypeSecret())<p class="warn">No passphrase or password is kept: type it again.</p>@endif
      @if(confirming)
        <input type="hidden" name="confirms" value="${outcome.run().id()}">
        <div class="confirm"><label for="confirm">Type the cluster's name, <b>${visit.nodeInfo().cluster()}</b>, to confirm</label>
          <input id="confirm" name="confirm" data-expect="${visit.nodeInfo().cluster()}" required autocomplete="off" autocapitalize="off" spellcheck="false"></div>
      @endif
      <div class="row"><button class="btn primary ${confirming ? "danger" : ""}">${form.title()}</button><a class="btn quiet" href="${back}">Cancel</a></div>
    `)
  </form>
@endif
`)
