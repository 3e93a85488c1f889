@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@import io.holdfast.web.model.RestoreSelection
@import io.holdfast.web.page.PageLinks
@param PortalRequest stay
@param OwnerRestoreController.Choice model
!{var system = model.system(); var at = "/systems/" + system.id() + "/restore"; var root = model.backup().root();}
@template.page(stay = stay, title = "Restore " + system.name(), at = "data", content = @`
  <div class="narrow center stack">
    <div><a class="crumb" href="/">My data /</a><h1>What do you want to restore from ${system.name()}?</h1></div>
    @template.missing(stay, model)
    @template.refusal(model.values())
    <form class="stack" method="post" action="${at}">@template.kit.csrf(stay)
      <div class="row bottom">@template.points(stay, model)<input type="hidden" name="path" value="${model.path()}">@if(model.offset() > 0)<input type="hidden" name="skip" value="${model.offset()}">@endif<button class="btn" name="show" value="1">Show</button></div>
      <p><b class="path">${model.path().isEmpty() ? root : RestoreSelection.join(root, model.path())}</b>, on ${stay.formatTime(model.backup().backupTime())}. @if(!model.path().isEmpty())<a href="${model.folderLink(model.parentFolder())}">One folder up</a>@endif</p>
      @if(model.listingError().isEmpty() && model.backups().size() > 1)<p><a href="${PageLinks.to("/systems/" + system.id() + "/changes", "point", model.backup().piece(), "folder", model.path().isEmpty() ? root : RestoreSelection.join(root, model.path()))}">What changed since an earlier backup</a></p>@endif
      @if(!model.listingError().isEmpty())
        <p class="notice warn">@template.kit.i("warn")<span>${model.listingError()}</span></p>
      @elseif(model.entries().isEmpty())
        <p class="soft">This folder was empty.</p>
      @else
        <ul class="tree">
          @for(var entry : model.entries().subList(0, Math.min(OwnerRestoreController.PAGE_SIZE, model.entries().size())))
            !{String name = RestoreSelection.baseName(entry.path()); String id = "e" + model.entries().indexOf(entry);}
            @if(entry.type().equals("directory"))
              <li><input type="checkbox" name="name" value="${entry.path()}" checked="${model.values().names().contains(entry.path())}" aria-label="All of ${name}"><a href="${model.folderLink(entry.path())}">@template.kit.i("folder")<span class="path">${name.isBlank() ? "(only spaces)" : name}</span></a></li>
            @else
              <li class="versioned"><input type="checkbox" name="name" value="${entry.path()}" checked="${model.values().names().contains(entry.path())}" id="${id}"><label for="${id}">@template.kit.i("file")<span class="path">${name}</span><span class="end">${Sizes.of(entry.size())}<span class="p2">, ${stay.formatTime(Moment.of(entry.mtimeMicros()))}</span></span></label><a class="end" href="${model.versionsLink(entry)}">Versions<span class="sr"> of ${name}</span></a></li>
            @endif
          @endfor
        </ul>
        <p class="note">Tick what you want on this page, or nothing for the whole folder. @if(model.offset() > 0)<a href="${model.folderLink(model.path()) + "&skip=" + Math.max(0, model.offset() - OwnerRestoreController.PAGE_SIZE)}">Previous ${OwnerRestoreController.PAGE_SIZE}</a> @endif@if(model.entries().size() > OwnerRestoreController.PAGE_SIZE)<a href="${model.folderLink(model.path()) + "&skip=" + (model.offset() + OwnerRestoreController.PAGE_SIZE)}">Next ${OwnerRestoreController.PAGE_SIZE}</a>@endif</p>
      @endif
      @if(!model.backup().dumps().isEmpty())<p class="note">Of ${String.join(", ", model.backup().dumps())} you get the files of a dump, in a new folder. The backup team can restore the database, guest or system itself.</p>@endif
      @template.where(system, model.otherTargets(), model.values())
      <div class="row"><button class="btn primary">Continue</button>@if(model.downloadable())<button class="btn" formaction="/systems/${system.id().toString()}/download">Download</button>@endif<a class="btn quiet" href="/">Not now</a></div>
      @if(model.downloadable())<p class="note">Download gives you one ticked file, or a folder as zip. It passes through the backup server and this portal, which could read it.</p>@endif
    </form>
  </div>
`)
