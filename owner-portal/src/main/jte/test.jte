@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param OwnerRestoreController.Choice model
!{var system = model.system();}
@template.page(stay = stay, title = "Test " + system.name(), at = "tests", content = @`
  <form class="narrow center stack" method="post" action="/systems/${system.id().toString()}/test">@template.kit.csrf(stay)
    <div><a class="crumb" href="/tests">Restore tests /</a><h1>Test ${system.name()}</h1></div>
    @if(system.testFolder() == null)
      <p class="notice warn">@template.kit.i("warn")<span>${system.name()} has no folder for tests yet. Ask the backup team to give ${system.owner()} one.</span></p>
    @else
      <p>We restore a whole backup into a new folder in <b class="path">${system.testFolder()}</b>, time it, and compare each file with the backup.@if(system.testProgram() != null) Then the backup team's program <b>${system.testProgram()}</b> starts it.@endif None of your files is touched. You look at it, and say whether it is good enough.</p>
      @template.missing(stay, model)
      @template.points(stay, model)
      @if(!model.otherTargets().isEmpty())
        <div class="field"><label for="to">On</label><select id="to" name="to"><option value="">${system.name()} itself</option>
          @for(var other : model.otherTargets())<option value="${other.id().toString()}" selected="${other.id().toString().equals(model.values().to())}">${other.name()}</option>@endfor</select></div>
      @endif
      <div class="row"><button class="btn primary">Continue</button><a class="btn quiet" href="/tests">Not now</a></div>
    @endif
  </form>
`)
