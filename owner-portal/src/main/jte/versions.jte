@import io.holdfast.node.api.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.portal.*
@import io.holdfast.web.model.RestoreSelection
@param PortalRequest stay
@param OwnerRestoreController.Versions model
!{var system = model.system(); var at = "/systems/" + system.id() + "/restore"; var found = model.found(); boolean indexing = !found.gapsOf(FoundView.Cause.INDEXING).isEmpty();}
@template.page(stay = stay, title = "Versions of a file", at = "data", live = indexing ? "2" : null, content = @`
  <form class="narrow center stack" method="post" action="${at}">@template.kit.csrf(stay)<input type="hidden" name="file" value="${model.file()}">
    <div><a class="crumb" href="${at}">Restore ${system.name()} /</a><h1 class="path">${model.all().isEmpty() ? "No version" : PageFormat.count(found.hits().getFirst().allVersions(), "version")} of ${RestoreSelection.baseName(model.file())}</h1><p class="soft path">${model.file()}</p></div>
    @template.refusal(model.values())
    @if(!found.gaps().isEmpty())
      <p class="notice warn">@template.kit.i("warn")<span>There may be more: ${indexing ? "its agent is still looking through the backups." : found.gapsOf(FoundView.Cause.SILENT).isEmpty() ? "not all backups could be searched." : "the agent of " + system.name() + " does not answer."}</span></p>
    @endif
    @if(!model.all().isEmpty())
      !{var hit = found.hits().getFirst();}
      @if(hit.goneSince() != null)<p>It is in no backup since ${stay.formatTime(hit.goneSince())}.</p>@endif
      <fieldset class="stack tight"><legend>${hit.allVersions() > model.all().size() ? "One of the newest " + model.all().size() : "Which one"}</legend>
        @for(var version : model.all())
          <label class="choice"><input type="radio" name="point" value="${version.piece().toString()}" required checked="${model.values().point().isEmpty() ? version.equals(model.all().getFirst()) && version.warning().isEmpty() : model.values().point().equals(version.piece().toString())}"><span>Changed ${stay.formatTime(version.modified())}, ${version.folder() ? "a folder" : Sizes.of(version.size())}</span>
            <small>In ${PageFormat.count(version.backups(), "backup")}, last on ${stay.formatTime(version.last())}${version.warning()}.</small></label>
        @endfor
      </fieldset>
      @template.where(system, model.otherTargets(), model.values())
      <div class="row"><button class="btn primary">Continue</button><a class="btn quiet" href="/">Not now</a></div>
    @endif
  </form>
`)
