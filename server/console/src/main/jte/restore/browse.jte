@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.standard.ClientResource
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.restore.*
@import io.holdfast.web.model.RestorePointChoices
@import io.holdfast.web.model.RestoreSelection
@param ConsoleRequest visit
@param RestoreBrowsePage model
@template.kit.page(visit = visit, title = "Restore", content = @`
  !{var piece = model.piece(); boolean offersDownload = model.viaClient().isEmpty() && model.downloadable();}
  @template.restore.head(visit, piece.clientName() + ", as it was on " + PageFormat.date(piece.backupTime()), java.util.List.of("/restore"))
  @template.kit.silent(model.unreachableCatalogs())
  @template.backups.warning(piece)
  @if(!piece.facts().isWhole())
    <div class="notice warn gap">@template.kit.i("warn")<div><b>This backup is incomplete.</b> ${piece.lacks().isEmpty() ? "It has only " + String.join(", ", piece.sources()) : "It lacks much of " + String.join(", ", piece.lacks())}.</div></div>
  @elseif(!model.backups().isEmpty() && model.backups().getFirst().backupTime().micros() > piece.backupTime().micros() && model.backups().getFirst().facts().label().compareTo(BackupLabel.INCOMPLETE) <= 0)
    <div class="notice gap">@template.kit.i("info")<div>The newer backup of ${PageFormat.date(model.backups().getFirst().backupTime())} is ${model.backups().getFirst().facts().labelWords()}.</div></div>
  @endif
  !{var dumps = piece.dumps().stream().filter(dump -> !dump.equals(ClientResource.RESCUE_SOURCE)).toList();}
  @if(!dumps.isEmpty())
    <div class="notice gap">@template.kit.i("info")<div>This page restores a database, disk or guest as files. To restore it as what it was:@for(String dump : dumps) <a href="${PageLinks.to("/do/restore", "0", piece.piece() + ":" + dump)}">${dump}</a>@endfor</div></div>
  @endif
  @if(piece.dumps().contains(ClientResource.RESCUE_SOURCE) && !piece.lacks().contains(ClientResource.RESCUE_SOURCE))
    <div class="notice gap">@template.kit.i("info")<div>To restore the whole system onto empty disks: @template.kit.cli(PageLinks.command("rescue", piece.piece().toString(), "--output", "rescue.iso"))</div></div>
  @endif
  <div class="cols wide">
    <section class="stack" aria-labelledby="path">
      <header class="row apart"><h2 id="path" class="path">@for(String folder : model.ancestorFolders())<a href="${model.link(folder)}">${folder.equals(piece.root()) ? folder : RestoreSelection.baseName(folder)}</a>${folder.equals("/") ? " " : " / "}@endfor${model.ancestorFolders().isEmpty() ? model.path() : RestoreSelection.baseName(model.path())}</h2>
        @if(model.error() == null && !model.isFile())<span class="soft">${model.rangeLabel()}</span>@endif</header>
      @if(model.isUnreadable())
        @template.restore.closed(visit, model)
      @elseif(model.error() != null)
        @template.kit.error(model.error())
        <p><a href="${model.link(piece.root())}">See what this backup has</a></p>
      @else
        <form action="/restore/where" class="stack">
          @if(model.isFile())@template.restore.file(visit, model)@else@template.restore.folder(visit, model)@endif
          <div class="row"><button class="btn primary" data-shown>Continue</button>
            <%-- The token is the button's value, so that Continue does not put it into an address. --%>
            @if(offersDownload && model.isFile())<button class="btn" data-shown formmethod="post" formaction="/restore/download" name="csrf" value="${visit.csrfToken()}">Download</button>@endif
            <a class="btn quiet" href="/restore">Back</a></div>
        </form>
        @if(offersDownload)
          @if(!model.isFile())
            <form method="post" action="/restore/download" class="row">@template.kit.csrf(visit)@template.restore.carried(piece.piece(), "folder", model.path(), "")
              <button class="btn" data-shown>Download this folder as zip</button></form>
          @endif
          <p class="note">${model.isFile() ? "Download gives the chosen version" : "From the backup of " + PageFormat.timestamp(piece.backupTime())}. The client's agent decrypts it, and it passes through the backup server, which could read it.</p>
        @elseif(model.viaClient().isEmpty())
          <p class="note">Downloads are off for ${piece.clientName()}. An administrator can <a href="${PageLinks.to("/do/downloads", "0", "on", "1", piece.clientName(), "back", visit.pathAndQuery())}">turn them on</a>.</p>
        @endif
      @endif
    </section>
    <section class="stack" aria-labelledby="when"><h2 id="when">Another time</h2>
      <form action="/restore" class="row bottom" data-shows>@template.restore.carried(null, "path", model.path(), model.viaClient())
        <div class="field"><label for="backup">Backup</label><select id="backup" name="piece">
          @for(var backup : model.backups())<option value="${backup.piece().toString()}" selected="${backup.piece().equals(piece.piece())}">${RestorePointChoices.label(backup)}</option>@endfor
        </select></div><button class="btn">Show</button></form>
      <form action="/restore" class="row bottom" data-shows>@template.restore.carried(null, "path", model.path(), model.viaClient())<input type="hidden" name="client" value="${piece.clientName()}">
        <div class="field"><label for="day">Or the end of a day</label><input id="day" name="day" type="date" required></div><button class="btn">Show that day</button></form>
      @if(model.viaClient().isEmpty() && model.error() == null && model.backups().size() > 1)
        <p><a href="${PageLinks.to("/restore/changes", "point", piece.piece(), "folder", model.path())}">What changed since an earlier backup</a></p>
      @endif
      @if(!model.isFile() && !model.versions().isEmpty())
        <div><h3 class="label">Versions of ${RestoreSelection.baseName(model.path())}</h3><ul class="steps">
          @for(var version : model.versions())
            <li>@template.kit.i(model.containsVersion(version) ? "check" : "clock")<a href="${PageLinks.to("/restore", "piece", version.piece(), "path", model.path())}" aria-current="${model.containsVersion(version) ? "true" : null}">${PageFormat.timestamp(version.last())}${version.warning()}</a><span class="num">in ${PageFormat.count(version.backups(), "backup")}</span></li>
          @endfor
        </ul></div>
      @endif
      @for(String lack : model.versionWarnings())<p class="note">${lack}.</p>@endfor
    </section>
  </div>
`)
