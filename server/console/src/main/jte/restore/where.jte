@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.restore.*
@param ConsoleRequest visit
@param RestoreDestinationPage model
@template.kit.page(visit = visit, title = "Restore", content = @`
  !{var chosen = model.selection(); var piece = chosen.piece();}
  @template.restore.head(visit, "Where should it go?", java.util.List.of("/restore", chosen.browseLink()))
  <form method="post" action="/restore/check" class="stack narrow where">@template.kit.csrf(visit)
    @template.restore.carried(piece.piece(), "folder", chosen.folder(), "")
    @for(String name : chosen.names())<input type="hidden" name="name" value="${name}">@endfor
    <p class="sentence"><b>${chosen.description()}</b> of ${piece.clientName()}, from the backup of <b>${PageFormat.date(piece.backupTime())}</b>.</p>
    @template.backups.warning(piece)
    @template.kit.error(model.error())
    <fieldset class="stack"><legend>Where to</legend>
      @if(model.clients().canRestoreToOrigin(piece))
        @template.restore.place(model, "beside", "Beside the original", "Into a folder on " + piece.clientName() + ". Nothing is overwritten.")
        @template.restore.place(model, "replace", "Original location", "Overwrites existing files; the next page lists them first. Files that the backup lacks stay.")
        @template.restore.place(model, "exact", "Exactly as it was", "In the original location. Also removes what the backup lacks, such as files that ransomware has renamed; the next page lists them first. What the backup excluded stays.")
        @template.restore.place(model, "missing", "Only what is missing", "In the original location; existing files are kept.")
      @endif
      @template.restore.place(model, "other", "Another client", "Its agent may then read all of this backup. Owners and groups are matched by name.")
    </fieldset>
    <div class="field if-folder"><label for="target">Folder</label><input id="target" name="target" class="mono" value="${model.target()}" spellcheck="false" aria-describedby="new"><span class="note" id="new">Empty or new.</span></div>
    <div class="stack if-other">
      @template.restore.client("Client that receives it", "client", model.client(), model.clients().suggestedTargets(piece))
      <label><input type="checkbox" name="share" value="1" checked="${model.shares()}"> ${RestoreDestinationPage.SHARE_LABEL}, also what I have not chosen</label>
      @template.restore.passphrase()
    </div>
    <div class="row"><button class="btn primary">Continue</button><a class="btn quiet" href="${chosen.browseLink()}">Back</a></div>
  </form>
`)
