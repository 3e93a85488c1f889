@import io.holdfast.node.console.*
@import io.holdfast.node.console.setup.*
@param ConsoleRequest visit
@param SetupChecklist model
@template.kit.page(visit = visit, title = "First steps", content = @`
<div id="steps" data-live>
  <div class="head"><div><h1>${model.title()}</h1><p>${model.steps().stream().filter(SetupChecklist.Step::done).count()} of ${model.steps().size()} steps are done, on the way to backups that survive the loss of this site.</p></div>
    @if(model.steps().getFirst().done() && CommandRunner.canRun(visit, "client add"))<div class="row"><a class="btn" href="/start/client">@template.kit.i("plus")Add a client</a></div>@endif</div>
  <ol class="steps first">
    @for(var step : model.steps())
      !{var next = model.nextStep().filter(step::equals).isPresent();}
      <li aria-current="${next ? "step" : null}" class="${step.done() || next ? null : "wait"}">
        <span class="${step.done() ? "good" : next ? "now" : null}">@template.kit.i(step.done() ? "check" : next ? "right" : "clock")<span class="sr">${step.done() ? "Done:" : "To do:"}</span></span>
        <div><b>${step.name()}</b><small>${step.description()}</small>
          @if(!step.done() && CommandRunner.canRun(visit, step.command()))<a class="btn space ${next ? "primary" : ""}" href="${step.link()}">${step.button()}</a>@endif</div>
      </li>
    @endfor
  </ol>
</div>
<section class="block first space2" aria-labelledby="safe"><header><h2 id="safe">For the safe</h2></header>
  <p class="soft gap">Keep the passphrase and a copy of a node's <code>mbr.json</code> away from both sites. Without the passphrase nobody can read the backups of a client that is lost. Holdfast cannot check whether you have done so.</p>
  @template.actions.link(visit = visit, words = "key check", label = "Check the passphrase")
</section>
`)
