@import io.holdfast.node.cli.forms.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageFormat
@param ConsoleRequest visit
@param java.util.List<CommandRun> model
!{var offers = CommandFormSpec.all().stream().filter(o -> CommandRunner.canRun(visit, o.commandName())).toList();}
@template.kit.page(visit = visit, title = "All commands", content = @`
<div class="head"><div><h1>You can run ${PageFormat.count(offers.size(), "command")} here</h1><p>Each form runs the exact command that it shows, with your key and your permissions.</p></div></div>
@if(!model.isEmpty())
  <section class="block" id="runs" data-live aria-labelledby="runs-title"><header><h2 id="runs-title">Your recent commands</h2><span class="soft">on node ${visit.nodeInfo().node()}; nobody else sees them</span></header>
    <ul class="steps">@for(var run : model)
      <li><span class="${run.state().tone()}">@template.kit.tone(run.state().tone())</span><a class="mono clip" href="${run.url("")}">${run.commandLine().substring(0, Math.min(200, run.commandLine().length()))}</a><span class="soft">${run.state().label()}</span></li>
    @endfor</ul></section>
@endif
<div class="commands">
  @for(var section : offers.stream().map(CommandFormSpec::section).distinct().toList())
    <section class="block"><header><h2>${section}</h2></header><ul>
      @for(var offer : offers.stream().filter(o -> o.section().equals(section)).toList())<li><a href="${CommandRunner.formPath(offer)}">${offer.title()} <code class="soft">${offer.commandName()}</code></a></li>@endfor
    </ul></section>
  @endfor
</div>
<details class="block fold"><summary>What needs a shell, and why</summary><dl class="kv space">
  @for(var command : CommandFormSpec.exclusionReasons().entrySet())<dt><code>${command.getKey()}</code></dt><dd>${command.getValue()}</dd>@endfor
</dl></details>
`)
