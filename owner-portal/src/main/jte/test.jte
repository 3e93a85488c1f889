@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.portal.*
@param Stay stay
@param RestorePages.Choice model
!{var system = model.system();}
@template.page(stay = stay, title = "Test " + system.name(), at = "tests", content = @`
  <form class="narrow center stack" method="post" action="/systems/${system.id().toString()}/test">@template.kit.csrf(stay)
    <div><a class="crumb" href="/tests">Restore tests /</a><h1>Test ${system.name()}</h1></div>
    @if(system.testFolder() == null)
      <p class="notice warn">@template.kit.i("warn")<span>${system.name()} has no folder for tests yet. Ask the backup team to give ${system.owner()} one.</span></p>
    @else
      <p>We restore a whole backup into a new folder in <b class="path">${system.testFolder()}</b> on ${system.name()}, and time it. None of your files is touched. Then you look at it, and say whether it is good enough.</p>
      @template.points(model)
      <div class="row"><button class="btn primary">Continue</button><a class="btn quiet" href="/tests">Not now</a></div>
    @endif
  </form>
`)
