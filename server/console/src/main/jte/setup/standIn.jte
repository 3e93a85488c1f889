@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.node.console.setup.*
@param ConsoleRequest visit
@param StandInPage model
!{var name = model.client(); var agent = model.agent(); boolean atDr = visit.status().activeSite().equals("dr");}
!{gg.jte.Content form = @`
  <form class="stack narrow" method="post" action="${StandInPage.path(name)}">@template.kit.csrf(visit)
    <div class="field"><label for="address">Address of the stand-in</label>
      <input id="address" name="address" value="${model.address()}" required placeholder="HOST or HOST:PORT" autocomplete="off" autocapitalize="off" spellcheck="false" aria-describedby="address-help">
      <span class="note" id="address-help">As the nodes at DR reach it. The agent listens on port 3456 unless you give another. The machine gets the keys to the backups of ${name}.</span></div>
    <div class="field"><label for="passphrase">Passphrase of the cluster</label>
      <input type="password" id="passphrase" name="passphrase" required autocomplete="off" aria-describedby="passphrase-help">
      <div class="note" id="passphrase-help">It opens those keys. @template.kit.passphrase(visit)</div></div>
    <div class="row"><button class="btn ${agent == null ? "primary" : ""}">${agent == null ? "Add the stand-in" : "Make a new join command"}</button><a class="btn quiet" href="${PageLinks.clientPage(name)}">Cancel</a></div>
    @template.kit.cli(model.command())
  </form>`;}
@template.kit.page(visit = visit, title = "Stand-in of " + name, content = @`
<div id="stage" data-live="${agent == null || agent.joined() ? null : "8"}">
  <div class="head" role="status"><div><a class="crumb" href="${PageLinks.clientPage(name)}">${name} /</a><h1>${model.title()}</h1>
    <p>While DR is active, the stand-in is backed up under the name ${name}, and restores go to it.</p></div></div>
  @if(agent != null)
    <ol class="steps first">
      <li id="agent-dr">
        @if(agent.joined())
          <span class="good">@template.kit.i("check")</span><div><b>The agent has joined on ${agent.host()}</b></div>
        @else
          <span class="now">@template.kit.i("right")</span><div><b>Start the agent on ${agent.host()}</b>
          @if(agent.joinCommand() != null)@template.setup.paste(agent.joinCommand())
          @else<small>Paste its join command there. That is a secret, and cannot be shown again: if it is lost or has expired, make a new one below.</small>@endif</div>
        @endif
      </li>
      <li>
        @if(agent.joined() && atDr)
          <span class="now">@template.kit.i("right")</span><div><b>Restore the files of ${name} onto it</b><small>Do that before the next backup, which reads the stand-in's disk.</small>
            <a class="btn primary space" href="${PageLinks.to("/restore", "client", name)}">@template.kit.i("restore")Restore</a></div>
        @else
          <span class="soft">@template.kit.i("clock")</span><div><b class="soft">Restore the files of ${name} onto it</b><small>${atDr ? "Once its agent has joined." : "After a takeover. Until then, rehearsals use it to test restores."}</small></div>
        @endif
      </li>
    </ol>
  @endif
</div>
@template.kit.error(model.error())
@if(agent == null)${form}
@else<details class="fold space2" open="${model.error() != null || (!agent.joined() && agent.joinCommand() == null)}"><summary>Use another machine, or make a new join command</summary><div class="space">${form}</div></details>@endif
`)
