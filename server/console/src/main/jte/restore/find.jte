@import io.holdfast.web.page.PageText
@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.restore.*
@import io.holdfast.web.model.RestoreJobPageModel
@import io.holdfast.web.model.RestoreSelection
@param ConsoleRequest visit
@param RestoreSearchPage model
@template.kit.page(visit = visit, title = "Restore", content = @`
  !{var found = model.results();}
  @template.restore.head(visit, model.title(), java.util.List.of())
  @if(model.clients().all().isEmpty())
    <div class="empty">@template.kit.i("restore")<h2>No client that you may restore</h2><p>Files can be found here after a client's first backup.</p></div>
  @else
    <form action="/restore" class="row bottom">
      <div class="search wide">@template.kit.i("search")<input type="search" name="q" value="${model.pattern()}" maxlength="300" aria-label="Name of a file or folder" placeholder="Name of a file or folder" aria-describedby="how" autofocus="${found == null || found.hits().isEmpty()}"></div>
      @template.restore.client("Only in client", "client", model.client(), model.clients().suggestedNames())
      <label><input type="checkbox" name="all-owners" value="true" checked="${model.allOwners()}" aria-describedby="how"> All owners</label>
      <button class="btn primary">Find</button>
    </form>
    <p class="note space" id="how">A part of a name, or *.xlsx. Each client searched learns what you look for.</p>
    <p class="note gap">Or take a whole client: @for(String name : model.clients().names(8))<a href="${PageLinks.to("/restore", "client", name)}">${name}</a>, @endfor<a href="/clients">all ${PageFormat.count(model.clients().all().size())}</a></p>
  @endif
  @template.kit.error(model.error())
  @if(found != null)
    @if(!found.gaps().isEmpty())
      <%-- When nobody indexes any more the live part is gone, and the page loads anew. --%>
      !{boolean indexing = !found.gapsOf(FoundView.Cause.INDEXING).isEmpty();}
      <div class="notice warn" id="${indexing ? "indexing" : "gaps"}" data-live="${indexing ? "5" : null}">@template.kit.i("warn")<div><b>Not everything was searched.</b> <a href="${visit.pathAndQuery()}">Search again</a>
        @for(var gap : found.gaps().stream().limit(RestoreJobPageModel.ROWS_PER_PAGE).toList())<p class="space"><a href="${PageLinks.to("/restore", "client", gap.client())}">${gap.client()}</a>: ${PageText.of(gap.message())}.</p>@endfor
        @if(found.gaps().size() > RestoreJobPageModel.ROWS_PER_PAGE)<p class="space">The command below names ${found.gaps().size() - RestoreJobPageModel.ROWS_PER_PAGE} more.</p>@endif</div></div>
    @endif
    @if(found.hits().isEmpty())
      <div class="empty">@template.kit.i("search")@if(found.gaps().isEmpty())<h2>Not in ${found.searched()}</h2><p>Try a shorter part of the name. A file that was deleted before the oldest backup that is kept cannot be found.</p>@else<h2>It may still be in a backup</h2><p>See above what could not be searched. The name of a client there leads to its backups.</p>@endif</div>
    @else
      <section class="block space2" aria-labelledby="found"><header><h2 id="found">${found.paths() > found.hits().size() ? "The first " + found.hits().size() : "Found"}</h2><span class="soft">in ${found.searched()}; exact names first, then the newest</span></header>
        <table class="names">
          <thead><tr><th>File</th><th class="p2">Versions, 90 days</th><th class="p2">Changed</th><th class="num p2">Size</th><th><span class="sr">Actions</span></th></tr></thead>
          <tbody>
          @for(var hit : found.hits())
            !{var newest = hit.versions().getFirst();}
            <tr><td><a href="${RestoreSearchPage.versionsLink(hit)}" autofocus="${hit.equals(found.hits().getFirst())}">${RestoreSelection.baseName(hit.path())}</a><small class="soft">${hit.client()} ${RestoreSelection.parent(hit.path())}@if(hit.goneSince() != null), deleted since ${PageFormat.date(hit.goneSince())}@endif</small></td>
              <td class="p2"><svg class="versions-line" viewBox="0 0 182 16" aria-hidden="true"><rect class="f-none" y="7.5" width="182" height="1"/><path class="f-accent" d="${RestoreSearchPage.timelinePath(hit, visit.now())}"/></svg><small class="soft">${PageFormat.count(hit.allVersions(), "version")}</small></td>
              <td class="nowrap p2">@template.kit.time(visit, newest.modified())${newest.warning()}</td><td class="num p2">${newest.folder() ? "folder" : Sizes.of(newest.size())}</td>
              <td class="num"><a class="btn" href="${RestoreSearchPage.versionsLink(hit)}" tabindex="-1">Choose<span class="p2"> a version</span></a></td></tr>
          @endfor
          </tbody></table>
        @if(found.paths() > found.hits().size())<p class="note space">For the others, type more of the name, a part of the path like reports/*.pdf, or a client.</p>@endif</section>
    @endif
    @template.kit.cli(model.command())
  @endif
`)
